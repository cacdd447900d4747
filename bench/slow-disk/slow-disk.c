/* An LD_PRELOAD library that slows down the disk, equally for all code in the process.
 *
 *   STRATA_SYNC_DELAY_US           how much longer each sync takes; 0 only counts
 *   STRATA_WRITE_BYTES_PER_SECOND  write bandwidth: a sync also waits for all earlier writes; unset or 0: no limit
 *   STRATA_DISK_MODEL_FILE         holds a `struct disk_model`, in native byte order. It replaces the two variables above, and
 *                                  may change while the process runs.
 *   STRATA_SYNC_COUNT_FILE         holds the number of syncs, as 8 native-endian bytes, even after a crash
 *   STRATA_SYNC_HANG_FILE          holds a `struct sync_hang`, in native byte order
 *   STRATA_READ_DELAY_FILE         holds how many microseconds longer each pread takes, as 8 native-endian bytes
 *   STRATA_TABLE_BYTES_PER_SECOND  write limit for SST and blob files over all threads; unset or 0: no limit
 *   STRATA_DISK_BYTES              the reported disk size; unset or 0: the real size
 *
 * sync_file_range is left alone: it only starts writeback and does not wait for the disk.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

struct disk_model {
  _Atomic int64_t sync_delay_us;
  _Atomic int64_t write_bytes_per_second;
};

struct sync_hang {
  /* Every sync blocks for as long as this is not 0. */
  _Atomic uint64_t is_on;
  _Atomic uint64_t blocked_count;
};

static constexpr int64_t second_ns = 1'000'000'000;

static struct disk_model fixed_model;
static struct disk_model *model = &fixed_model;
static int64_t table_bytes_per_second;
static int64_t disk_bytes;

/* nullptr unless their files are set. */
static _Atomic uint64_t *sync_count;
static _Atomic uint64_t *read_delay_us;
static struct sync_hang *hang;

/* Maps the file that the environment variable names. Returns nullptr if there is none. */
static void *map_file(const char *variable, size_t size) {
  const char *path = getenv(variable);
  int fd = path ? open(path, O_RDWR | O_CREAT, 0644) : -1;
  if (fd < 0) return nullptr;
  void *shared = ftruncate(fd, (off_t)size) == 0 ? mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) : MAP_FAILED;
  close(fd);
  return shared == MAP_FAILED ? nullptr : shared;
}

static int64_t number_in(const char *variable) {
  const char *text = getenv(variable);
  return text ? atoll(text) : 0;
}

[[gnu::constructor]] static void read_environment() {
  fixed_model.sync_delay_us = number_in("STRATA_SYNC_DELAY_US");
  fixed_model.write_bytes_per_second = number_in("STRATA_WRITE_BYTES_PER_SECOND");
  table_bytes_per_second = number_in("STRATA_TABLE_BYTES_PER_SECOND");
  disk_bytes = number_in("STRATA_DISK_BYTES");

  struct disk_model *shared_model = map_file("STRATA_DISK_MODEL_FILE", sizeof *shared_model);
  if (shared_model) model = shared_model;
  sync_count = map_file("STRATA_SYNC_COUNT_FILE", sizeof *sync_count);
  read_delay_us = map_file("STRATA_READ_DELAY_FILE", sizeof *read_delay_us);
  hang = map_file("STRATA_SYNC_HANG_FILE", sizeof *hang);
}

static int64_t now_ns() {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * second_ns + time.tv_nsec;
}

static void sleep_until(int64_t ns) {
  struct timespec time = {ns / second_ns, ns % second_ns};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) != 0) {
  }
}

/* Returns false if `fd` is not a file on a disk, but a socket, a pipe or a device. */
static bool get_path(int fd, char path[static PATH_MAX]) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length < 0 ? 0 : length] = 0;
  return path[0] == '/' && fnmatch("/dev/*", path, FNM_PATHNAME) != 0;
}

/* Reserves the next slice of a disk's time, which may begin at `earliest_ns`. Returns when that slice ends. */
static int64_t reserve(_Atomic int64_t *busy_until_ns, int64_t earliest_ns, size_t bytes, int64_t bytes_per_second) {
  int64_t duration_ns = (int64_t)((double)bytes / (double)bytes_per_second * (double)second_ns);
  int64_t before = atomic_load(busy_until_ns), done;
  do {
    done = (before > earliest_ns ? before : earliest_ns) + duration_ns;
  } while (!atomic_compare_exchange_weak(busy_until_ns, &before, done));
  return done;
}

/* The times at which the simulated disk finishes all writes so far, and all writes to tables. */
static _Atomic int64_t writes_done_ns;
static _Atomic int64_t table_writes_done_ns;

/* Burst allowance after a pause, like a disk's queue. */
static constexpr int64_t burst_ns = 100'000'000;

/* A writer may be ahead of the limit by this much before it sleeps. Sleeping for each SST block would cost more CPU time than
 * compaction itself. */
static constexpr int64_t max_lead_ns = 5'000'000;

/* Only the thread that writes a table waits for it. */
static void throttle_table_write(size_t bytes) {
  int64_t now = now_ns();
  int64_t done = reserve(&table_writes_done_ns, now - burst_ns, bytes, table_bytes_per_second);
  if (done - now >= max_lead_ns) sleep_until(done);
}

static void before_write(int fd, size_t bytes) {
  /* Tiny writes are not worth the check. */
  bool may_be_table = table_bytes_per_second > 0 && bytes >= 512;
  int64_t write_bytes_per_second = model->write_bytes_per_second;
  char path[PATH_MAX];
  if (!(may_be_table || write_bytes_per_second > 0) || !get_path(fd, path)) return;

  if (write_bytes_per_second > 0) reserve(&writes_done_ns, now_ns(), bytes, write_bytes_per_second);
  if (may_be_table && (fnmatch("*.sst", path, 0) == 0 || fnmatch("*.blob", path, 0) == 0)) throttle_table_write(bytes);
}

static void before_sync() {
  if (sync_count) atomic_fetch_add(sync_count, 1);
  if (hang && hang->is_on) {
    atomic_fetch_add(&hang->blocked_count, 1);
    while (hang->is_on) sleep_until(now_ns() + second_ns / 100);
  }

  int64_t now = now_ns(), written = atomic_load(&writes_done_ns);
  int64_t done = (written > now ? written : now) + model->sync_delay_us * 1000;
  if (done > now) sleep_until(done);
}

/* A write to a file that was opened with O_DSYNC is a sync too. */
static void before_positional_write(int fd, size_t bytes) {
  before_write(fd, bytes);
  int flags = fcntl(fd, F_GETFL);
  if (flags >= 0 && (flags & O_DSYNC) != 0) before_sync();
}

int fsync(int fd) {
  before_sync();
  return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  before_sync();
  return (int)syscall(SYS_fdatasync, fd);
}

/* RocksDB writes its files with this function, up to 1 MiB at a time. */
ssize_t write(int fd, const void *bytes, size_t size) {
  before_write(fd, size);
  return syscall(SYS_write, fd, bytes, size);
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
  before_positional_write(fd, size);
  return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

ssize_t pwritev64(int fd, const struct iovec *chunks, int chunk_count, off64_t offset) {
  size_t size = 0;
  for (int at = 0; at < chunk_count; at++) size += chunks[at].iov_len;
  before_positional_write(fd, size);
  return syscall(SYS_pwritev, fd, chunks, chunk_count, offset, 0);
}

ssize_t pread64(int fd, void *bytes, size_t size, off64_t offset) {
  uint64_t delay_us = read_delay_us ? atomic_load(read_delay_us) : 0;
  if (delay_us > 0) sleep_until(now_ns() + (int64_t)delay_us * 1000);
  return syscall(SYS_pread64, fd, bytes, size, offset);
}

/* On 64-bit machines these do the same. Which of the names a program uses depends on how it was compiled. */
ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset) { return pwrite64(fd, bytes, size, offset); }

ssize_t pwritev(int fd, const struct iovec *chunks, int chunk_count, off_t offset) {
  return pwritev64(fd, chunks, chunk_count, offset);
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset) { return pread64(fd, bytes, size, offset); }

int statfs64(const char *path, struct statfs64 *found) {
  int result = (int)syscall(SYS_statfs, path, found);
  if (result == 0 && disk_bytes > 0) found->f_blocks = (uint64_t)disk_bytes / (uint64_t)found->f_bsize;
  return result;
}
