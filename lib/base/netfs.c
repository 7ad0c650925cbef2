/* base/netfs.c: see base/netfs.h. */
#include "base/netfs.h"

#include <stddef.h>
#include <sys/vfs.h>

const char *sc_netfs_name(uint64_t type)
{
	/* statfs(2), and linux/magic.h for the later ones */
	static const struct {
		uint32_t type;
		const char *name;
	} known[] = {
		{ 0x6969, "NFS" },        { 0x517b, "SMB" },       { 0xff534d42, "CIFS" },
		{ 0xfe534d42, "SMB2" },   { 0x5346414f, "AFS" },   { 0x6b414653, "AFS" },
		{ 0x73757245, "Coda" },   { 0x00c36400, "Ceph" },  { 0x01021997, "9P" },
		{ 0x0bd00bd0, "Lustre" }, { 0x47504653, "GPFS" },  { 0x7461636f, "OCFS2" },
		{ 0x01161970, "GFS2" },   { 0x65735546, "FUSE" },  { 0x564c, "NCP" },
		{ 0x19830326, "BeeGFS" }, { 0xaad7aaea, "PanFS" },
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (known[i].type == (uint32_t)type)
			return known[i].name;
	return NULL;
}

bool sc_netfs_type_is_local(uint64_t type)
{
	static const uint32_t local[] = {
		0xef53,     /* ext2, ext3 and ext4 */
		0x58465342, /* XFS */
		0x9123683e, /* Btrfs */
		0x2fc12fc1, /* ZFS */
		0xf2f52010, /* F2FS */
		0xca451a4e, /* bcachefs */
		0x3153464a, /* JFS */
		0x52654973, /* ReiserFS */
		0x3434,     /* NILFS */
		0x24051905, /* UBIFS */
		0x4d44,     /* FAT */
		0x2011bab0, /* exFAT */
		0x7366746e, /* NTFS, with the kernel's driver ntfs3 */
		0x01021994, /* tmpfs */
		0x858458f6, /* ramfs */
		0x794c7630, /* overlayfs, on which containers keep their files */
	};

	for (size_t i = 0; i < sizeof(local) / sizeof(local[0]); i++)
		if (local[i] == (uint32_t)type)
			return true;
	return false;
}

bool sc_netfs_is_local(const char *path)
{
	struct statfs fs;

	return statfs(path, &fs) == 0 && sc_netfs_type_is_local((uint64_t)fs.f_type);
}
