<!-- For test_import_nothing_lost.c, which explains the comment "whole". -->
<domain type='kvm' id='3' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>all</name>
  <uuid>5b0a3c0e-52a4-4f0e-9d2e-0d1c2b3a4f05</uuid>
  <genid>5b0a3c0e-52a4-4f0e-9d2e-0d1c2b3a4f06</genid>
  <title>All of it</title>
  <metadata><mine a='b'/></metadata>
  <memory unit='MiB'>512</memory>
  <currentMemory unit='MiB'>256</currentMemory>
  <vcpu placement='static' current='2'>4</vcpu>
  <!--whole--><cputune><shares>2</shares></cputune>
  <!--whole--><maxMemory slots='2'>4194304</maxMemory>
  <os firmware='efi'>
    <type arch='x86_64' machine='pc-q35-7.2'>hvm</type>
    <loader readonly='yes' secure='yes' type='pflash'>/srv/firmware.fd</loader>
    <nvram template='/srv/empty.fd' format='qcow2'>/srv/variables.qcow2</nvram>
    <bootmenu enable='yes' timeout='3000'/>
    <bios useserial='yes' rebootTimeout='0'/>
    <acpi><table type='slic'>/srv/slic</table></acpi>
  </os>
  <features>
    <acpi/><apic eoi='on'/><pmu state='off'/><vmport state='off'/><smm state='on'/>
    <pvspinlock state='on'/><vmcoreinfo state='on'/>
    <hyperv mode='custom'>
      <relaxed state='on'/><spinlocks state='on' retries='8191'/><vendor_id state='on' value='a b'/>
      <reset state='off'/>
    </hyperv>
    <kvm><hidden state='on'/></kvm>
  </features>
  <cpu mode='custom' match='exact' check='partial'>
    <model fallback='allow'>Nehalem</model>
    <topology sockets='2' dies='1' cores='2' threads='1'/>
    <feature policy='require' name='aes'/><feature policy='disable' name='vmx'/>
    <!--whole--><cache mode='passthrough'/>
  </cpu>
  <clock offset='localtime'>
    <timer name='rtc' tickpolicy='catchup'/><timer name='pit' tickpolicy='discard'/>
    <timer name='hpet' present='no'/><timer name='kvmclock' present='no'/>
    <timer name='hypervclock' present='yes'/><timer name='tsc' frequency='1000'/>
  </clock>
  <on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot><on_crash>destroy</on_crash>
  <pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='yes'/></pm>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='/srv/root.qcow2' index='1'/>
      <target dev='vda' bus='virtio'/>
      <blockio logical_block_size='4096' physical_block_size='4096' discard_granularity='4096'/>
      <serial>root</serial>
      <!--whole--><wwn>0x5000</wwn>
      <!--whole--><backingStore><source file='/srv/base'/></backingStore>
      <!--whole--><iotune><total_iops_sec>5</total_iops_sec></iotune>
      <boot order='1' loadparm='a'/>
      <address type='pci' domain='0x0000' bus='0x01' slot='0x00' function='0x0'/>
    </disk>
    <controller type='pci' index='1' model='pcie-root-port'>
      <model name='pcie-root-port'/><target chassis='1' port='0x10' hotplug='off'/>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x02' function='0x0'/>
    </controller>
    <controller type='usb' model='qemu-xhci' ports='8'/>
    <controller type='virtio-serial' ports='4'/>
    <interface type='bridge' trustGuestRxFilters='yes'>
      <mac address='52:54:00:0a:00:01'/><source bridge='br0'/><target dev='mine0'/>
      <model type='virtio'/><vlan><tag id='4'/></vlan><link state='down'/>
      <!--whole--><bandwidth><inbound average='1'/></bandwidth>
      <!--whole--><driver queues='2'/>
      <!--whole--><script path='/bin/true'/>
    </interface>
    <serial type='pty'>
      <target type='isa-serial' port='0'><model name='isa-serial'/></target>
    </serial>
    <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
    <!--whole--><channel type='spicevmc'><target type='virtio' name='com.redhat.spice.0'/></channel>
    <input type='tablet' bus='usb'><address type='usb' bus='0' port='1'/></input>
    <tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>
    <graphics type='vnc' port='5901' autoport='no' sharePolicy='ignore'>
      <listen type='address' address='127.0.0.1'/>
    </graphics>
    <video><model type='vga' vram='16384' heads='1' primary='yes'/></video>
    <watchdog model='i6300esb' action='reset'/>
    <rng model='virtio'><rate bytes='8' period='9'/><backend model='random'>/dev/random</backend></rng>
    <panic model='isa'><address type='isa' iobase='0x505'/></panic>
    <!--whole--><sound model='ich9'/>
    <!--whole--><memballoon model='virtio'/>
    <!--whole--><hub type='usb'/>
  </devices>
  <qemu:commandline><qemu:arg value='-seed'/><qemu:arg value='1'/></qemu:commandline>
</domain>
