/**
 * An implementation of `KvEngine` on LevelDB, through `classic-level`. Also provides
 * functions to check, back up and repair a closed database.
 *
 * @packageDocumentation
 */
export {
  backUpLevelDatabase,
  type CorruptFile,
  inspectLevelFiles,
  openLevelCopy,
  repairLevelDatabase,
} from './database-inspection.ts'
export type { FileCorruption } from './file-check.ts'
export { openLevelEngine } from './level-engine.ts'
export type { LevelEngineOptions, ReadMode } from './level-engine-options.ts'
