/**
 * A transactional key-value API for applications: tuple keys, JSON values, TTLs and watches. The same code runs in
 * memory, on disk and on a cluster. Start with {@link open}.
 *
 * @packageDocumentation
 */
export {
  BackoffExhaustedError,
  CallAbortedError,
  ChangesExpiredError,
  DiskFullError,
  EntryTooLargeError,
  KeyLockedError,
  RequestRejectedError,
  SnapshotTooOldError,
  TransactionFinishedError,
  TransactionTooLargeError,
  UndeterminedCommitError,
} from '@stratakv/client'
export { ClosedError, InvalidArgumentError } from '@stratakv/core'
export { bytesCodec, type Codec, jsonCodec, textCodec, type UniversalCodec } from './codec.ts'
export type { Backend } from './connection.ts'
export { type Database, open } from './database.ts'
export {
  DecodeError,
  ReadOnlyError,
  SchemaValidationError,
  ServerNotInstalledError,
  VersionMismatchError,
} from './errors.ts'
export { decodeKey, encodeKey, type Key, type KeyPart, type KeyPrefix } from './key.ts'
export type { Entry } from './layout.ts'
export type { OpenOptions } from './location.ts'
export type { CallOptions, ListOptions, Page, PageOptions, Reader, ReadOptions } from './reader.ts'
export type { SetOptions, Snapshot, Subspace, SubspaceOptions, Transaction, WriteOptions } from './subspace.ts'
export type { Change, ChangeBatch, Watch, WatchOptions } from './watch.ts'
