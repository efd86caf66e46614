#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What import makes of Secure Boot and a TPM.  tests/qemu/guest_tpm.sh types the command of its note.
set -eu
ctl=${top_builddir:-.}/src/remusctl
failed=0

gives() { # INPUT TEXT...; a TEXT with a leading ! must not be there
	local out text
	out=$("$ctl" import - --lose secure-boot <<<"$1" 2>&1) || :
	for text in "${@:2}"; do
		if [[ $text == !* ]]; then [[ $out != *"${text#!}"* ]]; else [[ $out == *"$text"* ]]; fi ||
			{ printf '%s\n' "$1" "has to give '$text':" "$out"; failed=1; }
	done
}

pve() { printf '%s\n' "name: a" "memory: 512" "$@"; }
SECURE="firmware = uefi-secure"
gives "$(pve "bios: ovmf" "machine: q35" "efidisk0: /e.raw,efitype=4m")" "$SECURE"
gives "$(pve "bios: ovmf" "efidisk0: /e.raw,efitype=4m,pre-enrolled-keys=1")" \
	$'firmware = uefi\n' "Secure Boot: firmware = uefi-secure needs a q35 machine"
gives "$(pve "tpmstate0: local-lvm:vm-1-disk-2,size=4M,version=v2.0")" \
	"if=/dev/pve/vm-1-disk-2 of=/var/lib/remus/a.tpm" "/var/lib/remus/a.tpm format=raw bus=tpm" \
	"it has no disk that it could boot from"
gives "$(pve "tpmstate0: /a b.qcow2,version=v2.0")" "qemu-img dd -O raw if='/a b.qcow2'"
gives "$(pve "tpmstate0: /t.raw")" "tpmstate0, a TPM 1.2" "!raw bus=tpm"

domain() { # OS-ATTRIBUTES OS-ELEMENTS DEVICES
	echo "<domain type='kvm'><name>a</name><memory>4096</memory>" \
		"<uuid>${uuid-0123456789ABCDEF0123456789abcdef}</uuid><os $1>" \
		"<type machine='q35'>hvm</type>$2</os><devices>$3</devices></domain>"
}
tpm() { domain "" "" "<tpm model='tpm-tis'><backend $1>${2:-}</backend></tpm>"; }
efi() { domain "firmware='efi'" "<firmware>$(printf "<feature name='%s' enabled='%s'/>" "$@")</firmware>" ""; }
loader() { domain "" "<loader type='pflash' ${2:-}>$1</loader><nvram>/v.fd</nvram>" ""; }

"$ctl" import - <<<"$(domain "" "" "")" &>/dev/null || exit "$failed" # built without libxml2
gives "$(efi secure-boot yes enrolled-keys yes)" "$SECURE" OVMF_VARS_4M.ms.fd
gives "$(efi secure-boot yes enrolled-keys no)" "$SECURE" OVMF_VARS_4M.fd
gives "$(efi secure-boot no)" "!$SECURE"
gives "$(loader /usr/share/OVMF/OVMF_CODE.ms.fd)" "$SECURE" "has 131072 bytes"
gives "$(loader /usr/share/edk2/x64/OVMF_CODE.secboot.4m.fd)" "$SECURE" "!131072"
gives "$(loader /secure/OVMF_CODE_4M.fd)" "!$SECURE"
gives "$(loader /opt/own.fd "secure='yes'")" "firmware = /opt/own.fd" "property=secure,value=on"
gives "$(tpm "type='emulator' version='2.0'")" \
	"if=/var/lib/libvirt/swtpm/01234567-89ab-cdef-0123-456789abcdef/tpm2/tpm2-00.permall"
gives "$(tpm "type='emulator'" "<source type='dir' path='/d'/>")" "if=/d/tpm2-00.permall "
gives "$(tpm "type='emulator'" "<source type='file' path='/f'/>")" "if=/f "
gives "$(uuid='' tpm "type='emulator'")" "not carried over: the TPM's contents" "raw bus=tpm"
gives "$(tpm "type='emulator'" "<encryption secret='1'/>")" "they are encrypted" "! if="
gives "$(tpm "type='emulator' version='1.2'")" "the TPM 1.2" "!raw bus=tpm"
gives "$(tpm "type='external'")" "an external TPM" "!raw bus=tpm"
gives "$(tpm "type='passthrough'")" "the host's own TPM (passthrough)" "!memory "
exit "$failed"
