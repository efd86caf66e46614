# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# svm_qemu_speed.sh - two changes that let the emulator of svm_qemu.sh run hypervisors faster.

# QEMU 7.2 empties its cache of jump targets at each change of CR3, which a PV dom0 makes twice for
# each system call.  Here a flush only begins a new era.  An entry of an older era is used again if its
# address still leads to the same physical page.  An invalidated block has other cflags, and never matches.
svm_qemu_keep_jumps() ( # SOURCE
	cd "$1/accel/tcg" || exit
	sed -i -e 's/^\(#define TB_JMP_CACHE_BITS\) 12$/\1 16/' \
		-e 's/^struct CPUJumpCache {$/& uint64_t era;/' \
		-e 's/^ *TranslationBlock \*tb;$/& uint64_t era;/' tb-jmp-cache.h
	sed -i '/^void tcg_flush_jmp_cache/,/^}/s/^    for (/    jc->era++; if (0) for (/' translate-all.c
	sed -i '/^static void tb_jmp_cache_clear_page/,/^}/s/^    for (/    jc->era++; if (0) for (/' cputlb.c
	sed -i -e '/^static void do_tb_flush/,/^}/s/tcg_flush_jmp_cache(cpu)/memset(cpu->tb_jmp_cache, 0, sizeof(CPUJumpCache))/' \
		-e '/^ *tb_jmp_cache_inval_tb(tb);$/d' tb-maint.c
	sed -i -e '/^static inline TranslationBlock \*tb_lookup(/,/^}/{
		s/== cflags)) {$/== cflags \&\& (jc->array[hash].era == jc->era || \
			(tb_page_addr1(tb) == -1 \&\& get_page_addr_code(cpu->env_ptr, pc) == tb_page_addr0(tb))))) {/
		s/return tb;/jc->array[hash].era = jc->era; &/
	}' cpu-exec.c
	[ "$(cat tb-jmp-cache.h translate-all.c cputlb.c tb-maint.c cpu-exec.c |
		grep -c -e '\bera\b' -e 'sizeof(CPUJumpCache)')" -eq 8 ]
)

# A vCPU that spins for another one on the same processor would use up its time slice, and leave QEMU's
# loop at each PAUSE.  With AMD's pause filter the hypervisor gets every 256th, and runs the other vCPU.
svm_qemu_filter_pauses() ( # SOURCE
	cd "$1/target/i386" || exit
	sed -i 's/^#define TCG_SVM_FEATURES (/&CPUID_SVM_PAUSEFILTER | /' cpu.c
	sed -i '/(pause,/s/noreturn/void/' helper.h
	sed -i '/gen_helper_pause(/{n;/DISAS_NORETURN/d}' tcg/translate.c
	sed -i '/^G_NORETURN void helper_pause/{s/G_NORETURN //;n;s/$/ static __thread uint8_t spins; if (++spins) return;/}' \
		tcg/misc_helper.c
	grep -q spins tcg/misc_helper.c
)

svm_qemu_speed_up() { svm_qemu_keep_jumps "$1" && svm_qemu_filter_pauses "$1"; } # SOURCE
