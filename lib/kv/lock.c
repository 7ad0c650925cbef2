/*
 * lock.c: locking that does not depend on process ids, which repeat between containers.
 *
 * LMDB refuses a reader slot to a process whose id another reader has. Such a process reads through
 * a second, lock-free environment (the view), and holds a shared lock that delays commits for the
 * length of each read transaction.
 *
 * LMDB's writer mutex is a robust futex, which names its holder by thread id. If a waiter with the
 * holder's id is killed, the kernel releases it. Writers therefore queue on a file lock first and
 * never wait on that mutex.
 *
 * Both are open file description locks on single bytes of the data file.
 */
#include <errno.h>
#include <fcntl.h>

#include "base/suspend.h"
#include "kv/kv_internal.h"

enum { WRITER_BYTE, COMMIT_BYTE };

static int lock_file_byte(int fd, off_t byte, short type)
{
	struct flock lock = { .l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1 };
	int rc = 0;

	while (!rc && fcntl(fd, F_OFD_SETLKW, &lock) < 0)
		rc = errno == EINTR ? 0 : errno;
	return rc;
}

/* Writers ignore a failure: a file system without these locks has no views either. */
static int lock_byte(MDB_env *env, off_t byte, short type)
{
	mdb_filehandle_t fd;
	int rc = mdb_env_get_fd(env, &fd);

	return rc ? rc : lock_file_byte(fd, byte, type);
}

void sc_kv_delay_commits(int fd, bool delay)
{
	(void)lock_file_byte(fd, COMMIT_BYTE, delay ? F_RDLCK : F_UNLCK);
}

void sc_kv_lock_writer(struct sc_kv *kv)
{
	sc_suspend_defer();
	pthread_mutex_lock(&kv->writer_lock);
	(void)lock_byte(kv->env, WRITER_BYTE, F_WRLCK);
}

void sc_kv_unlock_writer(struct sc_kv *kv)
{
	(void)lock_byte(kv->env, WRITER_BYTE, F_UNLCK);
	pthread_mutex_unlock(&kv->writer_lock);
	sc_suspend_allow();
}

int sc_kv_commit_locked(struct sc_kv *kv, MDB_txn *txn)
{
	int rc;

	(void)lock_byte(kv->env, COMMIT_BYTE, F_WRLCK);
	errno = 0;
	rc = mdb_txn_commit(txn);
	if (rc == EIO && errno != EIO) /* no call failed: it is LMDB's code for a short write */
		rc = ENOSPC;
#ifdef MDB_SHORT_WRITE /* since LMDB 1.0 */
	if (rc == MDB_SHORT_WRITE)
		rc = ENOSPC;
#endif
	(void)lock_byte(kv->env, COMMIT_BYTE, F_UNLCK);
	return rc;
}

int sc_kv_lock_view(struct sc_kv *kv)
{
	int rc;

	sc_suspend_defer();
	pthread_mutex_lock(&kv->view_lock);
	rc = kv->view_readers ? 0 : lock_byte(kv->view, COMMIT_BYTE, F_RDLCK);
	kv->view_readers += !rc;
	pthread_mutex_unlock(&kv->view_lock);
	if (rc)
		sc_suspend_allow();
	return rc;
}

void sc_kv_unlock_view(struct sc_kv *kv)
{
	pthread_mutex_lock(&kv->view_lock);
	if (--kv->view_readers == 0)
		(void)lock_byte(kv->view, COMMIT_BYTE, F_UNLCK);
	pthread_mutex_unlock(&kv->view_lock);
	sc_suspend_allow();
}
