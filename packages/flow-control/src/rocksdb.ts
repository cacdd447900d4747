/**
 * Flow control signals for a RocksDB database of `@harperfast/rocksdb-js`.
 *
 * @packageDocumentation
 */
export { type RocksdbColumnFamily, rocksdbSignals } from './signals/rocksdb-signals.ts'
