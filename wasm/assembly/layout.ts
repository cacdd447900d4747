/**
 * The layout of the linear memory, in bytes. Only this file defines it: the host gets `scratchStart`, `scratchBytes` and `arenaStart`
 * from the exports of index.ts. The LZ4 kernels in lz4.ts are a separate module with the same layout. That module uses the memory of the
 * main module (index.ts), or a memory of its own.
 *
 *     0      1 KiB       17 KiB       33 KiB      49 KiB    53 KiB     80 KiB        96 KiB
 *     | empty | CRC-32    | CRC-32C    | CRC-64    | folding  | scratch  | LZ4 matches | arena ...
 *
 * The first KiB stays empty, so that no structure has the address 0. Parts that are never used take no physical memory.
 */
export const crc32Tables: usize = 1024
/** Size of 16 tables of 256 four-byte words. */
export const crc32TablesBytes: usize = 16 * 256 * 4
export const crc32cTables: usize = crc32Tables + crc32TablesBytes
export const crc64Tables: usize = crc32cTables + crc32TablesBytes
/** Size of 8 tables of 256 eight-byte words. */
export const crc64TablesBytes: usize = 8 * 256 * 8
/** Fold buffer of CRC-32C: the bytes folded so far, with zero padding on both sides. crc32-fold.ts borrows its end. */
export const foldStart: usize = crc64Tables + crc64TablesBytes
export const foldBytes: usize = 4 * 1024
/** Staging area into which the host copies its input, one chunk at a time. */
export const scratchStart: usize = foldStart + foldBytes
export const scratchBytes: usize = 27 * 1024
/**
 * Hash table of the LZ4 match finder. It maps the hash of a four-byte sequence to the position where that sequence was
 * last seen.
 */
export const lz4Table: usize = scratchStart + scratchBytes
/** Log2 of the hash table size. With 4096 words, the table fits in the L1 cache together with the data. */
export const lz4TableBits: u32 = 12
/** Start address of the arena, the memory that the host manages for its own data. A multiple of 16 KiB. */
export const arenaStart: usize = lz4Table + (4 << lz4TableBits)
