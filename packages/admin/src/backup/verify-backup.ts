import type { Checksum, Clock, FileSystem } from '@stratakv/core'
import { compareBytes } from '@stratakv/core'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import { readDataFile } from './data-file.ts'
import { BackupCorruptedError } from './errors.ts'
import { type Manifest, manifestFileName, readCompleteManifest, totalChecksum } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'

export interface VerifyDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly checksum: Checksum
  readonly onProgress?: ProgressListener | undefined
}

/**
 * Reads and verifies every byte of a complete backup. Does not need a cluster.
 *
 * @throws BackupNotFoundError, BackupTooNewError; BackupCorruptedError naming the first corrupted file
 */
export async function verifyBackupFiles(deps: VerifyDeps, directory: string, signal?: AbortSignal): Promise<Manifest> {
  const manifest = await readCompleteManifest(deps.fs, directory)
  const meter = new ProgressMeter(deps, 'verifying', totalChecksum(manifest).bytes)
  for await (const pairs of readPairs(deps, directory, manifest)) {
    signal?.throwIfAborted()
    for (const { key, value } of pairs) meter.add(1, key.length + value.length)
  }
  meter.finish()
  return manifest
}

/**
 * Reads all pairs of a backup in key order. Each block is verified before its pairs are returned, but some corruption
 * is only detected at the end of a file. Call {@link verifyBackupFiles} first if pairs from a corrupted backup must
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
