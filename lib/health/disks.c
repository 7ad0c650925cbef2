/* health/disks.c: whether the disks of a log and of its archive have space. */
#include <sys/param.h>
#include <sys/statvfs.h>

#include "health/exam_internal.h"
#include "health/space.h"

#define FULL_BYTES (256U << 10) /* some file systems refuse writes before their last block */
#define LOW_INODES 10000        /* and below a twentieth of all */

static void examine_space(struct sc_exam *e, const struct statvfs *disk, const char *which,
			  uint64_t full_bytes)
{
	const uint64_t bytes = (uint64_t)disk->f_blocks * disk->f_frsize;
	const uint64_t free_bytes = (uint64_t)disk->f_bavail * disk->f_frsize;

	if (e->h->retired || !bytes || disk->f_flag & ST_RDONLY)
		return;
	if (free_bytes < full_bytes)
		sc_exam_add(e, SC_FOUND_DISK, "%s is full, free some space", which);
	if (sc_space_is_low(disk))
		sc_exam_add(e, SC_FOUND_DISK, "%s is nearly full, free some space", which);
	if (disk->f_favail < MIN(disk->f_files / 20, LOW_INODES))
		sc_exam_add(e, SC_FOUND_DISK, "%s is running out of inodes, delete some files",
			    which);
}

static void examine_disk(struct sc_exam *e)
{
	struct sc_health *h = e->h;
	struct statvfs disk;

	if (statvfs(e->path, &disk) < 0 || !disk.f_blocks)
		return;
	h->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
	h->disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	examine_space(e, &disk, "the disk", FULL_BYTES);
}

void sc_exam_disks(struct sc_exam *e)
{
	examine_disk(e);
	/* An archive needs no such margin, because sc-seal can record a failed upload in the log. */
	examine_space(e, &e->archive.disk, "the archive's disk", 1);
}
