import type { Checksum, Clock } from '@stratakv/core'
import { compareBytes } from '@stratakv/core'
import type { BackupChain } from './backup-chain.ts'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import type { BackupStorage } from './backup-storage.ts'
import { readChanges } from './change-log.ts'
import { readDataFile } from './data-file.ts'
import { BackupCorruptedError } from './errors.ts'
import { type Manifest, manifestFileName, totalChecksum } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'

export interface VerifyDeps {
  readonly fs: BackupStorage
  readonly clock: Clock
  readonly checksum: Checksum
  readonly onProgress?: ProgressListener | undefined
}

/** A chain whose files are all intact. */
export interface VerifiedChain extends BackupChain {
  /** Number of changes in `spans`, and the size of their keys and values. */
  readonly changeCount: number
  readonly changeBytes: number
}

/**
 * Reads and verifies every byte that a restore of the chain needs. Does not need a cluster.
 *
 * @throws BackupTooNewError; BackupCorruptedError naming the first corrupted file
 */
export async function verifyChain(deps: VerifyDeps, chain: BackupChain, signal?: AbortSignal): Promise<VerifiedChain> {
  const { directory, full, spans } = chain
  const meter = new ProgressMeter(deps, 'verifying', spans.length === 0 ? totalChecksum(full).bytes : undefined)
  for await (const pairs of readPairs(deps, directory, full)) {
    signal?.throwIfAborted()
    for (const { key, value } of pairs) meter.add(1, key.length + value.length)
  }
  let [changeCount, changeBytes] = [0, 0]
  for (const span of spans) {
    for await (const changes of readChanges(deps, span)) {
      signal?.throwIfAborted()
      const bytes = changes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0)
      meter.add(changes.length, bytes)
      changeCount += changes.length
      changeBytes += bytes
    }
  }
  meter.finish()
  return { ...chain, changeCount, changeBytes }
}

/**
 * Reads all pairs of a backup in key order. Each block is verified before its pairs are returned, but some corruption
 * is only detected at the end of a file. Call {@link verifyChain} first if pairs from a corrupted backup must
 * never be used.
 *
 * @param from files that end before this key are skipped
 * @throws BackupCorruptedError, BackupTooNewError
 */
export async function* readPairs(
  deps: Pick<VerifyDeps, 'fs' | 'checksum'>,
  directory: string,
  manifest: Manifest,
  from?: Uint8Array,
): AsyncGenerator<readonly Pair[], void, void> {
  let previousLastKey: Uint8Array | undefined
  for (const [index, entry] of manifest.files.entries()) {
    // The manifest is checksummed, so its key ranges can be trusted to check the order of the files. `readDataFile`
    // then checks that each file matches its manifest entry.
    if (previousLastKey !== undefined && compareBytes(entry.firstKey, previousLastKey) <= 0) {
      throw new BackupCorruptedError(`${directory}/${manifestFileName}`, 0, `${entry.name} overlaps the previous file`)
    }
    previousLastKey = entry.lastKey
    if (from !== undefined && compareBytes(entry.lastKey, from) < 0) continue
    yield* readDataFile(deps, directory, entry, index + 1)
  }
}
