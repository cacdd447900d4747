import { type FileSystem, systemRandom } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { createChecksum } from '@stratakv/wasm'
import { readChain } from '../../src/backup/backup-chain.ts'
import type { Cluster } from '../../src/backup/cluster.ts'
import type { Pair } from '../../src/backup/pair-checksum.ts'
import { wholeCluster } from '../../src/backup/scope.ts'
import { readPairs, verifyChain } from '../../src/backup/verify-backup.ts'

export const checksum = createChecksum()

/** Dependencies for backup and restore. */
export function backupDeps<Source extends Cluster>(fs: FileSystem, cluster: Source, seed = 1) {
  const temporary = { fs, directory: '/backup' }
  return { fs, cluster, checksum, temporary, clock: simulatedClock(), random: seededRandom(seed) }
}

/** Options of a backup with very small files, so that a few pairs fill several. */
export const smallBackup = {
  directory: '/backup',
  scope: wholeCluster,
  version: '1.2.3',
  compress: false,
  maxFileBytes: 1500,
  gcTtlSeconds: 3600,
} as const

export function newDisk(): MemoryDisk {
  return createMemoryDisk({ random: systemRandom() })
}

/** Formats pairs one per line. Strings are fast to compare, and a failed test shows the pairs that differ. */
export function linesOf(pairs: readonly Pair[]): string {
  return pairs.map(({ key, value }) => `${toHex(key)} ${toHex(value)}`).join('\n')
}

/** Verifies a backup and returns all its pairs. */
export async function pairsInBackup(fs: FileSystem, directory = '/backup'): Promise<Pair[]> {
  const deps = { fs, checksum, clock: simulatedClock() }
  const { full: manifest } = await verifyChain(deps, await readChain(fs, [directory]))
  const pairs: Pair[] = []
  for await (const batch of readPairs(deps, directory, manifest)) pairs.push(...batch)
  return pairs
}

export async function bytesOfFile(fs: FileSystem, path: string): Promise<Uint8Array> {
  const file = await fs.open(path, 'read')
  const bytes = new Uint8Array(await file.sizeBytes())
  await file.readAt(bytes, 0)
  await file.close()
  return bytes
}

export async function replaceFile(fs: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  const file = await fs.open(path, 'create')
  await file.truncate(0)
  await file.append([bytes])
  await file.close()
}
