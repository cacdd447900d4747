/*
 * power-off MOUNT_POINT [FILE...]
 *
 * Shuts an ext4 file system down without flushing its data or its journal. Before that, it writes back a random
 * subset of the pages of each FILE, because the kernel may persist unsynced pages in any order.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH, which older kernel headers do not export. */
static constexpr unsigned long shutdown_request = _IOR('X', 125, uint32_t);
static constexpr uint32_t no_log_flush = 2;

static constexpr off_t page_bytes = 4096;

static void write_back_some_pages(const char *path) {
  int file = open(path, O_RDONLY);
  if (file < 0) return;
  for (off_t page = lseek(file, 0, SEEK_END) / page_bytes; page >= 0; page--) {
    if (random() % 2 == 0) continue;
    sync_file_range(file, page * page_bytes, page_bytes, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
  }
  close(file);
}

int main(int count, char **arguments) {
  if (count < 2) return 2;
  srandom(getpid());
  for (int index = 2; index < count; index++) write_back_some_pages(arguments[index]);
  uint32_t flags = no_log_flush;
  if (ioctl(open(arguments[1], O_RDONLY), shutdown_request, &flags) == 0) return 0;
  perror(arguments[1]);
  return 1;
}
