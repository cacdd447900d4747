import { MiB } from '@stratakv/core'
import { ConfigValueError } from './config/errors.ts'
import type { Config } from './config/keys.ts'
import { formatSize } from './config/quantities.ts'

/** How `memory-usage-limit` is divided. Requests that would go beyond a share are refused, in a way that depends on the share. */
export interface MemoryShares {
  readonly limitBytes: number
  /**
   * For answers: lists that reads are building, and replies until clients have read them. When the share is full, long reads get
   * ServerIsBusy. New calls of connections that do not read their replies are refused, and such connections are closed in the end.
   */
  readonly maxAnswersBytes: number
  /** For keys and values of the memory engine. When the share is nearly full, new data is refused as on a full disk. */
  readonly maxMemoryEngineBytes: number
  /** For locks and write records that transactions lately read or wrote. 0 with the memory engine, which finds them as fast itself. */
  readonly maxRecordCacheBytes: number
}

/** Memory of a node without data: runtime, code and tables. Measured: 75 MiB; rounded up. */
const baseBytes = MiB(128)
/** Room for one list of 64 MiB, the largest answer, while another is being sent. */
const minAnswersBytes = MiB(128)
/** A larger share would not speed anything up, because a single thread builds all answers. */
const answersBytesMost = MiB(256)
/** Room for about half a million keys. */
const recordCacheBytesMost = MiB(64)
const defaultFraction = 0.75

/**
 * Divides `memory-usage-limit`. Pure. The memory that no share takes is for requests that are being received and for garbage that the
 * runtime has not collected yet.
 *
 * @param machineBytes memory of the machine, or of the container
 * @throws ConfigValueError when the configured limit is too small for the fixed parts and the answers
 */
export function memoryShares(config: Config, machineBytes: number): MemoryShares {
  const given = config['memory-usage-limit']
  const isMemoryEngine = config['storage.engine'] === 'memory'
  const cacheBytes = isMemoryEngine ? 0 : config['storage.block-cache.capacity']
  const fixedBytes = baseBytes + cacheBytes + config['storage.scheduler-pending-write-threshold']
  const limitMinBytes = fixedBytes + 2 * minAnswersBytes
  if (given !== 0 && given < limitMinBytes) {
    throw new ConfigValueError(
      'memory-usage-limit',
      formatSize(given),
      `at least ${formatSize(limitMinBytes)} with this storage.block-cache.capacity and storage.scheduler-pending-write-threshold (or make those smaller)`,
    )
  }
  // On a small machine the default is raised to what a node needs at least: a slow node is better than one that does not start.
  const limitBytes = given === 0 ? Math.max(limitMinBytes, Math.floor(machineBytes * defaultFraction)) : given
  const restBytes = limitBytes - fixedBytes
  return {
    limitBytes,
    maxAnswersBytes: Math.min(Math.max(Math.floor(restBytes / 4), minAnswersBytes), answersBytesMost),
    maxMemoryEngineBytes: isMemoryEngine ? Math.floor(restBytes / 2) : 0,
    maxRecordCacheBytes: isMemoryEngine ? 0 : Math.min(Math.floor(restBytes / 8), recordCacheBytesMost),
  }
}
