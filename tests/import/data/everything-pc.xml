<!-- For test_import_nothing_lost.c, which explains the comment "whole". -->
<domain type='qemu'>
  <name>old</name>
  <hwuuid>5b0a3c0e-52a4-4f0e-9d2e-0d1c2b3a4f07</hwuuid>
  <memory>524288</memory>
  <sysinfo type='smbios'>
    <system><entry name='serial'>a</entry></system>
    <oemStrings><entry>b</entry></oemStrings>
  </sysinfo>
  <sysinfo type='fwcfg'><entry name='opt/a'>b</entry></sysinfo>
  <os>
    <type machine='pc-i440fx-5.1'>hvm</type>
    <kernel>/srv/kernel</kernel><initrd>/srv/initrd</initrd><cmdline>quiet</cmdline>
    <boot dev='cdrom'/><boot dev='network'/><boot dev='hd'/>
    <smbios mode='sysinfo'/>
  </os>
  <cpu mode='host-passthrough' migratable='on'/>
  <clock offset='variable' basis='localtime' adjustment='0'/>
  <devices>
    <disk type='block' device='disk'>
      <source dev='/dev/vg/a'/><target dev='sda' bus='scsi' rotation_rate='1'/><readonly/>
      <address type='drive' controller='0' bus='0' target='0' unit='3'/>
    </disk>
    <disk type='volume' device='cdrom'>
      <source pool='default' volume='a.iso'/><target dev='hda' bus='ide' tray='open'/>
    </disk>
    <disk type='file'>
      <source file='/srv/golden'/><target dev='sdb' bus='sata'/><!--whole--><transient/>
    </disk>
    <!--whole--><disk device='floppy'><target dev='fda'/></disk>
    <controller type='scsi' index='0' model='lsilogic'>
      <address type='pci' bus='0x00' slot='0x05' function='0x0'/>
    </controller>
    <interface type='network'><source network='lab' portgroup='a'/></interface>
    <!--whole--><serial type='file'><source path='/srv/log'/></serial>
    <input type='keyboard' bus='virtio'/>
    <!--whole--><graphics type='spice' port='5900'/>
    <video><!--whole--><model type='qxl' ram='65536'/></video>
    <!--whole--><filesystem><target dir='share'/></filesystem>
  </devices>
</domain>
