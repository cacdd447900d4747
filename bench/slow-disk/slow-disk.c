/* An LD_PRELOAD library that slows down the disk, equally for all code in the process.
 *
 *   STRATA_SYNC_DELAY_US           how much longer each sync takes; 0 only counts
 *   STRATA_SYNC_COUNT_FILE         holds the number of syncs so far, as 8 native-endian bytes, even after a crash
 *   STRATA_READ_DELAY_FILE         holds how many microseconds longer each pread takes, as 8 native-endian bytes
 *   STRATA_TABLE_BYTES_PER_SECOND  write limit for SST and blob files over all threads; unset or 0: no limit
 *   STRATA_DISK_BYTES              the reported disk size; unset or 0: the real size
 *
 * sync_file_range is left alone: it only starts writeback and does not wait for the disk.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

static uint64_t sync_delay_us;
static _Atomic uint64_t local_count;
static _Atomic uint64_t *count = &local_count;
static int64_t table_bytes_per_second;
static int64_t disk_bytes;

static _Atomic uint64_t zero;
static _Atomic uint64_t *read_delay_us = &zero;

/* Points `number` at the file that the environment variable names, if it is set. */
static void map_file(const char *variable, _Atomic uint64_t **number) {
  const char *path = getenv(variable);
  int fd = path ? open(path, O_RDWR | O_CREAT, 0644) : -1;
  if (fd < 0) return;
  if (ftruncate(fd, sizeof **number) == 0) {
    void *shared = mmap(NULL, sizeof **number, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared != MAP_FAILED) *number = shared;
  }
  close(fd);
}

__attribute__((constructor)) static void read_environment(void) {
  const char *text = getenv("STRATA_SYNC_DELAY_US");
  sync_delay_us = text ? (uint64_t)atoll(text) : 0;

  text = getenv("STRATA_TABLE_BYTES_PER_SECOND");
  table_bytes_per_second = text ? atoll(text) : 0;

  text = getenv("STRATA_DISK_BYTES");
  disk_bytes = text ? atoll(text) : 0;

  map_file("STRATA_SYNC_COUNT_FILE", &count);
  map_file("STRATA_READ_DELAY_FILE", &read_delay_us);
}

static void sleep_us(uint64_t us) {
  struct timespec left = {(time_t)(us / 1000000), (long)(us % 1000000 * 1000)};
  while (us > 0 && nanosleep(&left, &left) != 0) {
  }
}

ssize_t pread64(int fd, void *bytes, size_t size, off64_t offset) {
  sleep_us(atomic_load(read_delay_us));
  return syscall(SYS_pread64, fd, bytes, size, offset);
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset) { return pread64(fd, bytes, size, offset); }

static void delay_sync(void) {
  atomic_fetch_add(count, 1);
  sleep_us(sync_delay_us);
}

int fsync(int fd) {
  delay_sync();
  return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay_sync();
  return (int)syscall(SYS_fdatasync, fd);
}

/* A write to a file that was opened with O_DSYNC is a sync too. */
static void delay_if_dsync(int fd) {
  int flags = fcntl(fd, F_GETFL);
  if (flags >= 0 && (flags & O_DSYNC) != 0) delay_sync();
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
  delay_if_dsync(fd);
  return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

ssize_t pwritev64(int fd, const struct iovec *chunks, int chunk_count, off64_t offset) {
  delay_if_dsync(fd);
  return syscall(SYS_pwritev, fd, chunks, chunk_count, offset, 0);
}

/* On 64-bit machines these do the same. Which of the names a program uses depends on how it was compiled. */
ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset) { return pwrite64(fd, bytes, size, offset); }

ssize_t pwritev(int fd, const struct iovec *chunks, int chunk_count, off_t offset) {
  return pwritev64(fd, chunks, chunk_count, offset);
}

static const int64_t second_ns = 1000000000;

/* Burst allowance after a pause, like a disk's queue. */
static const int64_t burst_ns = 100000000;

/* A writer may be ahead of the limit by this much before it sleeps. Sleeping for each SST block would cost more CPU time than
 * compaction itself. */
static const int64_t max_lead_ns = 5000000;

/* The time at which the simulated disk finishes all limited writes so far. */
static _Atomic int64_t writes_done_ns;

/* Each write reserves the next slice of disk time, and only its own thread waits for it. */
static void throttle_write(size_t bytes, int64_t bytes_per_second) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  int64_t now = time.tv_sec * second_ns + time.tv_nsec;
  int64_t duration_ns = (int64_t)((double)bytes / (double)bytes_per_second * (double)second_ns);
  int64_t before = atomic_load(&writes_done_ns), done;
  do {
    done = (before > now - burst_ns ? before : now - burst_ns) + duration_ns;
  } while (!atomic_compare_exchange_weak(&writes_done_ns, &before, done));
  if (done - now < max_lead_ns) return;
  time.tv_sec = done / second_ns;
  time.tv_nsec = done % second_ns;
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) != 0) {
  }
}

static int is_limited_file(int fd) {
  char link[32], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path);
  if (length <= 5) return 0;
  return memcmp(path + length - 4, ".sst", 4) == 0 || memcmp(path + length - 5, ".blob", 5) == 0;
}

/* RocksDB writes its files with this function, up to 1 MiB at a time. Tiny writes are not worth the check. */
ssize_t write(int fd, const void *bytes, size_t size) {
  if (table_bytes_per_second > 0 && size >= 512 && is_limited_file(fd)) throttle_write(size, table_bytes_per_second);
  return syscall(SYS_write, fd, bytes, size);
}

int statfs64(const char *path, struct statfs64 *found) {
  int result = (int)syscall(SYS_statfs, path, found);
  if (result == 0 && disk_bytes > 0) found->f_blocks = (uint64_t)disk_bytes / (uint64_t)found->f_bsize;
  return result;
}
