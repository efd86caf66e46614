<domain type='kvm'>
  <name>guarded</name>
  <uuid>5b0a3c0e-52a4-4f0e-9d2e-0d1c2b3a4f09</uuid>
  <memory unit='KiB'>1048576</memory>
  <currentMemory unit='KiB'>1048576</currentMemory>
  <vcpu placement='static'>1</vcpu>
  <os>
    <type arch='x86_64' machine='pc-i440fx-7.2'>hvm</type>
    <boot dev='hd'/>
  </os>
  <features><acpi/></features>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='/srv/root.qcow2'/>
      <target dev='vda' bus='virtio'/>
      <iotune>
        <write_bytes_sec>52428800</write_bytes_sec>
        <total_iops_sec>500</total_iops_sec>
        <total_iops_sec_max>1000</total_iops_sec_max>
        <total_iops_sec_max_length>30</total_iops_sec_max_length>
        <size_iops_sec>4096</size_iops_sec>
      </iotune>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x05' function='0x0'/>
    </disk>
    <disk type='file' device='disk'>
      <driver name='qemu' type='raw'/>
      <source file='/srv/data.img'/>
      <target dev='vdc' bus='virtio'/>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x06' function='0x0'/>
    </disk>
    <disk type='file' device='cdrom'>
      <driver name='qemu' type='raw'/>
      <source file='/srv/a.iso'/>
      <target dev='hdc' bus='ide'/>
      <readonly/>
      <address type='drive' controller='0' bus='1' target='0' unit='0'/>
    </disk>
    <interface type='bridge'>
      <mac address='52:54:00:00:09:01'/>
      <source bridge='br0'/>
      <port isolated='yes'/>
      <model type='virtio'/>
      <driver><host csum='off'/><guest tso4='off'/></driver>
      <filterref filter='clean-traffic'>
        <parameter name='IP' value='192.0.2.7'/>
        <parameter name='IP' value='192.0.2.8'/>
      </filterref>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x03' function='0x0'/>
    </interface>
    <interface type='bridge'>
      <mac address='52:54:00:00:09:02'/>
      <source bridge='br1'/>
      <model type='e1000'/>
      <link state='down'/>
      <bandwidth><inbound average='1000' burst='4096'/><outbound average='128'/></bandwidth>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x04' function='0x0'/>
    </interface>
    <graphics type='vnc' port='-1' autoport='yes' passwd='secret'/>
    <video>
      <model type='vga' vram='16384' heads='1' primary='yes'/>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x02' function='0x0'/>
    </video>
  </devices>
</domain>
