/*
 * usage: PROGRAM DIRECTORY LOOP-DEVICE IMAGE
 *
 * Shuts down the ext4 file system at DIRECTORY without flushing its journal, so that it loses what was not synced.
 * That must never happen to another file system than a scratch image. So the guard checks, on the descriptor that gets
 * the ioctl, that it is the root of a mount of LOOP-DEVICE, and that IMAGE is behind that device.
 *
 * Without -DWITH_SHUTDOWN the program does not contain the shutdown, and only reports the guard's verdict. Test the
 * guard with that build alone, offer it only directories on scratch images, and never disable it.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/loop.h>
#include <linux/magic.h>
#include <linux/major.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#define EXT4_ROOT_INODE 2

/* Returns why `dir` must not be shut down, or NULL. While it is open, its mount and its loop device cannot go away. */
static const char *refusal(int dir, const char *device_path, const char *image_path) {
  struct statx root;
  struct statfs file_system;
  if (dir < 0 || statx(dir, "", AT_EMPTY_PATH, STATX_INO, &root) != 0 || fstatfs(dir, &file_system) != 0)
    return "the directory cannot be opened";
  if (file_system.f_type != EXT4_SUPER_MAGIC) return "the file system is not ext4";
  if (!(root.stx_attributes & STATX_ATTR_MOUNT_ROOT)) return "the directory is not the root of a mount";
  if (root.stx_ino != EXT4_ROOT_INODE) return "the directory is not the root of its file system";

  struct stat device;
  int loop = open(device_path, O_RDONLY);
  if (loop < 0 || fstat(loop, &device) != 0 || !S_ISBLK(device.st_mode) || major(device.st_rdev) != LOOP_MAJOR)
    return "the device is not a loop device";
  if (makedev(root.stx_dev_major, root.stx_dev_minor) != device.st_rdev) return "the directory is on another device";

  struct stat image;
  struct loop_info64 backing;
  if (lstat(image_path, &image) != 0 || !S_ISREG(image.st_mode)) return "the image is not a regular file";
  if (ioctl(loop, LOOP_GET_STATUS64, &backing) != 0 || backing.lo_device != image.st_dev ||
      backing.lo_inode != image.st_ino)
    return "the device has another image";
  return NULL;
}

int main(int argc, char **argv) {
  if (argc != 4) {
    fprintf(stderr, "usage: %s DIRECTORY LOOP-DEVICE IMAGE\n", argv[0]);
    return 2;
  }
  int dir = open(argv[1], O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  const char *reason = refusal(dir, argv[2], argv[3]);
  if (reason != NULL) {
    printf("refused: %s\n", reason);
    return 1;
  }
#ifdef WITH_SHUTDOWN
  /* EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH. Only the headers of recent kernels have these names. */
  __u32 no_log_flush = 2;
  if (ioctl(dir, _IOR('X', 125, __u32), &no_log_flush) != 0) {
    perror("shutdown");
    return 3;
  }
#endif
  puts("accepted");
  return 0;
}
