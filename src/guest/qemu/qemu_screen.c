/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_screen.h"

#include "qemu_places.h"

void qemu_screen_words(struct qemu_words *w, const struct vm_config *cfg)
{
	if (cfg->display == NULL)
		return;
	/* Until the password is set, QEMU admits nobody. */
	qemu_option(w, "-vnc", "none%s", cfg->display_password != NULL ? ",password=on" : "");
	qemu_word(w, "-device");
	if (cfg->display_virtio)
		fputs("virtio-vga,id=video0", w->f);
	else
		fprintf(w->f, "VGA,id=video0,vgamem_mb=%u", VM_VRAM_BYTES >> 20);
	qemu_place(w, cfg, &cfg->display_at);
	qemu_word_end(w);
}
