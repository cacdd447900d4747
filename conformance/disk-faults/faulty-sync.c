/*
 * A library for LD_PRELOAD that delays or fails fsync and fdatasync.
 *
 * The fault is on while the file $CHAOS_SYNC_FILE exists. It holds a delay in milliseconds and an errno, or 0 for
 * none. Removing the file ends a delay early. Each affected call appends a byte to the file, which the runner counts.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static constexpr int poll_ms = 10;

static int faulty_sync(long call, int file) {
  const char *path = getenv("CHAOS_SYNC_FILE");
  int control = path == nullptr ? -1 : open(path, O_RDWR | O_APPEND | O_CLOEXEC);
  int delay_ms = 0, error = 0;
  if (control >= 0) {
    char text[32] = "";
    if (read(control, text, sizeof text - 1) > 0 && write(control, ".", 1) == 1) sscanf(text, "%d %d", &delay_ms, &error);
    close(control);
  }
  for (; delay_ms > 0 && access(path, F_OK) == 0; delay_ms -= poll_ms) usleep(poll_ms * 1000);
  if (error == 0) return syscall(call, file);
  errno = error;
  return -1;
}

int fsync(int file) { return faulty_sync(SYS_fsync, file); }

int fdatasync(int file) { return faulty_sync(SYS_fdatasync, file); }
