/* health/disks.c: whether the disks of a log and of its archive have space, and respond. */
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/thread.h"
#include "health/exam_internal.h"
#include "store/place.h"

#define FULL_BYTES (256U << 10) /* some file systems refuse writes before their last block */
#define LOW_BYTES (1U << 30)    /* and below a twentieth of the disk */
#define LOW_INODES 10000        /* likewise */
#define RESPONSE_MS 3000

static void examine_space(struct sc_exam *e, const struct statvfs *disk, const char *which,
			  uint64_t full_bytes)
{
	const uint64_t bytes = (uint64_t)disk->f_blocks * disk->f_frsize;
	const uint64_t free_bytes = (uint64_t)disk->f_bavail * disk->f_frsize;

	if (e->h->retired || !bytes || disk->f_flag & ST_RDONLY)
		return;
	if (free_bytes < full_bytes)
		sc_exam_add(e, SC_FOUND_DISK, "%s is full, free some space", which);
	if (free_bytes < MIN(bytes / 20, LOW_BYTES))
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

/* NULL unless the log's archive is a directory. The caller frees it. */
static char *archive_path(struct sc_log *log)
{
	struct sc_archive_record record = { .epoch = 0 };
	struct sc_place place = { 0 };
	char *path = NULL;

	if (sc_archive_record_read(log, &record, NULL) == 0 && sc_store_is_directory(record.url) &&
	    sc_place_parse(record.url, &place, NULL) == 0)
		path = sc_span_dup(sc_span_str(place.path));
	sc_place_done(&place);
	sc_archive_record_done(&record);
	return path;
}

void sc_exam_disks(struct sc_exam *e)
{
	char *archive = e->o->look ? archive_path(e->log) : NULL;
	struct statvfs disk;

	examine_disk(e);
	/* An archive needs no such margin, because sc-seal can record a failed upload in the log. */
	if (archive && statvfs(archive, &disk) == 0)
		examine_space(e, &disk, "the archive's disk", 1);
	free(archive);
}

/* A network file system does not answer statvfs from its cache. */
static void *probe(void *path)
{
	struct statvfs disk;
	struct stat st;

	if (stat(path, &st) == 0)
		(void)statvfs(path, &disk);
	free(path);
	return NULL;
}

bool sc_health_can_look(struct sc_log *log)
{
	char *archive = archive_path(log);
	pthread_t thread;

	if (!archive || sc_thread_start(&thread, probe, archive) != 0) {
		free(archive);
		return true;
	}
	for (int ms = 0; ms < RESPONSE_MS; ms++) {
		if (pthread_tryjoin_np(thread, NULL) == 0)
			return true;
		poll(NULL, 0, 1);
	}
	pthread_detach(thread);
	return false;
}
