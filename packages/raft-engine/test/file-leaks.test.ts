// @module-tag slow
import { systemClock } from '@stratakv/core'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { checkLogFormat } from '../src/format-check.ts'
import { openRaftEngine } from '../src/index.ts'
import { applyRepair, checkLog, convertLog, dumpLog, planRepair } from '../src/tools/index.ts'
import { directory, diskWith, entries, fileBytes, writeFile } from './tools/log-fixture.ts'

const clock = systemClock()
const spillDirectory = '/spill'
const paths = [directory, spillDirectory]

/** A log in two directories. Each has a file that ends in `tail`. */
async function createLog(tail: Uint8Array) {
  const disk = await diskWith(
    { seq: 1, batches: [[entries(1, 1, 2)]] },
    { seq: 2, batches: [[entries(1, 3, 4)]] },
    { seq: 3, batches: [[entries(1, 5, 6)]], tail },
  )
  await disk.createDirectory(spillDirectory)
  const rewritten = fileBytes({ seq: 1, batches: [[entries(2, 1, 2)]], tail })
  await writeFile(disk, `${spillDirectory}/0000000000000001.rewrite`, rewritten)
  for (const path of paths) await writeFile(disk, `${path}/LOCK`, new Uint8Array(0))
  return disk
}

const tornTail = new Uint8Array(40).fill(7)

it('an engine leaks no file or lock at any fault of recovery, writes, purge and close', async () => {
  const options = { directory, spillDirectory, targetFileSize: 1024, purgeThreshold: 2048, prefillForRecycle: true }
  // The sweep fails each file call in turn, and throws if a file or a lock is still open afterwards.
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const fileSystem = faults.wrap(await createLog(tornTail))
    await checkLogFormat(fileSystem, directory)
    const log = await openRaftEngine({ fileSystem, clock }, { ...options, batchCompressionThreshold: 0 })
    try {
      for (let count = 0; count < 3; count++) await log.append(3, [new Uint8Array(1024)])
      await log.write([{ type: 'clean', regionId: 3 }], { sync: true })
      await log.purge()
      await log.append(3, [new Uint8Array(1024)])
    } finally {
      await log.close()
    }
  })
  expect(callCount).toBeGreaterThan(100)
})

it('an engine leaks no file if a listener throws while it opens', async () => {
  const onFileOpened = () => {
    throw new Error('faulty listener')
  }
  await expectNoLeakAtAnyFault(async (faults) => {
    const deps = { fileSystem: faults.wrap(await createLog(tornTail)), clock, listeners: [{ onFileOpened }] }
    await expect(openRaftEngine(deps, { directory, spillDirectory })).rejects.toThrow()
  })
})

it('the tools leak no file or lock at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const deps = { fileSystem: faults.wrap(await createLog(tornTail)) }
    await checkLog(deps, { paths })
    await applyRepair(deps, await planRepair(deps, { paths }))
    for await (const _ of dumpLog(deps, { paths }));
    await convertLog(deps, { paths, target: '/converted', version: 1 })
  })
  expect(callCount).toBeGreaterThan(100)
})
