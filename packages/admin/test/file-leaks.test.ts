// @module-tag long
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FileSystem } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { seededRandom } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'
import { readChain } from '../src/backup/backup-chain.ts'
import { BackupState } from '../src/backup/backup-state.ts'
import { ChangeLogWriter } from '../src/backup/change-log.ts'
import { generateBackupKeyPair, parseIdentities } from '../src/backup/encryption.ts'
import { defaultRestoreOptions, restoreBackup } from '../src/backup/restore-backup.ts'
import { emptyLog, takeBackup } from '../src/backup/take-backup.ts'
import { repairDirectory } from '../src/doctor/repair.ts'
import { type DoctorReport, inspectDataDirectory, pruneBackups, rebuildPd } from '../src/index.ts'
import { backupDeps, checksum, newDisk, replaceFile, smallBackup } from './support/backup-disk.ts'
import { MemoryCluster, txnKey, writeAtRandom } from './support/memory-cluster.ts'
import { StoppedNode } from './support/stopped-node.ts'

/** Takes a full backup, and logs `changeCount` changes in one file. */
async function backUp(fs: FileSystem, changeCount: number, options: object = {}) {
  const source = new MemoryCluster()
  writeAtRandom(source, seededRandom(1), 3)
  const task = { ...smallBackup, ...options }
  const full = await takeBackup(backupDeps(fs, source, changeCount), task)
  await using writer = await ChangeLogWriter.open({ fs, checksum }, task, emptyLog(full, full.ts))
  for (let count = 1; count <= changeCount; count++) {
    const timestamp = full.ts + BigInt(count)
    await writer.add([{ key: txnKey(count, 0), value: Uint8Array.of(count), timestamp }])
    await writer.commit({ ...writer.log, ts: timestamp })
  }
}

it('a backup and its restore leak no file or lock at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const fs = faults.wrap(newDisk())
    await backUp(fs, 2)
    const task = { ...defaultRestoreOptions, directories: ['/backup'], sortBufferBytes: 1 }
    await restoreBackup(backupDeps(fs, new MemoryCluster(8n)), task)
  })
  expect(callCount).toBeGreaterThan(100)
})

it('an encrypted backup leaks no file at any fault', async () => {
  const { identity, recipient } = await generateBackupKeyPair()
  const identities = await parseIdentities([identity])
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const fs = faults.wrap(newDisk())
    await backUp(fs, 0, { recipients: [recipient] })
    const deps = { ...backupDeps(fs, new MemoryCluster(8n)), identities }
    await restoreBackup(deps, { ...defaultRestoreOptions, directories: ['/backup'] })
  })
  expect(callCount).toBeGreaterThan(40)
})

it('the merge of sorted runs leaks no file at any fault', async () => {
  const disk = newDisk()
  await backUp(disk, 17)
  const chain = await readChain(disk, ['/backup'])
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const temporary = { fs: faults.wrap(newDisk()), directory: '.' }
    const deps = { ...backupDeps(disk, new MemoryCluster()), temporary }
    const ranges = [{ start: new Uint8Array(0), end: new Uint8Array(0) }]
    await using _ = await BackupState.open(deps, chain, { ranges, sortBufferBytes: 1 })
  })
  expect(callCount).toBeGreaterThan(100)
})

it('a repair of the marker leaks no file at any fault', async () => {
  const report = { findings: [{ repair: 'rewrite-marker' }], facts: { clusterIds: {} } } as unknown as DoctorReport
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const disk = newDisk()
    await disk.createDirectory('/data')
    await replaceFile(disk, '/data/STRATAKV', Uint8Array.of(1))
    const deps = { ...backupDeps(faults.wrap(disk), new MemoryCluster()), onProgress: undefined }
    await repairDirectory(deps, '/data', report)
  })
  expect(callCount).toBeGreaterThan(15)
})

describe.runIf(canListOpenFiles)('on the local disk', () => {
  it('pruning leaks no file or lock at any fault', async () => {
    const template = await mkdtemp(join(tmpdir(), 'stratakv-prune-'))
    onTestFinished(() => rm(template, { recursive: true }))
    for (const changeCount of [0, 1])
      await backUp(createNodeFileSystem(), changeCount, { directory: `${template}/${changeCount}` })
    const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
      const decisions = await pruneBackups(directory, { keepSeconds: 1 })
      expect(decisions).toContainEqual(expect.objectContaining({ keptBecause: undefined }))
    }, template)
    expect(callCount).toBeGreaterThan(40)
  })

  it('the doctor leaks no file, lock or temporary directory at any fault', async () => {
    const { dataDir } = await StoppedNode.create({ 'storage.engine': 'sqlite', 'storage.reserve-space': 0 })
    const callCount = await expectNoLeakAtAnyNodeFsFault((directory) => inspectDataDirectory(directory), dataDir)
    expect(callCount).toBeGreaterThan(100)
  })

  it('a rebuild of PD leaks no file, lock or temporary directory at any fault', async () => {
    const { dataDir } = await StoppedNode.create({ 'storage.engine': 'sqlite', 'storage.reserve-space': 0 })
    await rm(`${dataDir}/pd`, { recursive: true })
    const callCount = await expectNoLeakAtAnyNodeFsFault(
      (directory) => rebuildPd(directory, { confirm: () => true }),
      dataDir,
    )
    expect(callCount).toBeGreaterThan(100)
  })
})
