import { integer, size } from './key-types.ts'

/** The options that RocksDB's binding can set. It has one set for all column families. */
export const rocksdbKeys = {
  'rocksdb.max-background-jobs': integer(
    0,
    { min: 0, max: 256 },
    'Number of threads for flushes and compactions. 0 = one less than the number of CPU cores, from 2 to 9, as in TiKV.',
  ),
  'rocksdb.max-open-files': integer(
    0,
    { min: 0, max: 1_000_000_000 },
    'Maximum number of open SST files. 0 = an eighth of the file descriptor limit, and at least 1024.',
  ),
  'rocksdb.defaultcf.write-buffer-size': size(
    '0B',
    { min: '0B', max: '4GiB' },
    'Size of a memtable, for every column family. 0 = 64MiB, or less with a small memory-usage-limit or disk.',
  ),
  'rocksdb.defaultcf.max-write-buffer-number': integer(
    12,
    { min: 2, max: 64 },
    'Number of memtables of one column family at which RocksDB stops writes. Applies to every column family. TiKV has 5, but disables write stalls; here flow control keeps a leader below 5, and the rest is headroom for followers.',
  ),
  'rocksdb.defaultcf.bloom-filter-bits-per-key': integer(
    10,
    { min: 0, max: 100 },
    'Size of the bloom filters of every column family. 0 = no filters.',
  ),
  'readpool.unified.max-thread-count': integer(
    4,
    { min: 1, max: 256 },
    'Maximum number of threads that read from RocksDB while the disk is slow. They start on demand.',
  ),
} as const
