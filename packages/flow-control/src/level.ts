/**
 * Flow control signals for a LevelDB database of `classic-level`. This entry point needs Node's file system.
 *
 * @packageDocumentation
 */
export { type LevelDatabase, levelSignals } from './signals/level-signals.ts'
