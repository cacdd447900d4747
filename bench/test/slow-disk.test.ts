// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runCommand } from '../src/kv/process.ts'
import { buildSlowDisk } from '../src/raft-engine/slow-disk.ts'

const script = `
  const fs = require('node:fs')
  const log = fs.openSync('a.log', fs.constants.O_CREAT | fs.constants.O_WRONLY | fs.constants.O_DSYNC)
  fs.writevSync(log, [Buffer.alloc(10), Buffer.alloc(20)], 0)
  fs.writeSync(log, Buffer.alloc(5), 0, 5, 30)
  const table = fs.openSync('b.sst', 'w')
  fs.writeSync(table, Buffer.alloc(700))
  fs.fdatasyncSync(table)
  fs.writeFileSync('c.txt', Buffer.alloc(3))
  console.log('a pipe is not a file')
`

it('counts the bytes and syncs of all its processes by file pattern', async ({ skip }) => {
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-slow-disk-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const slowDisk = await buildSlowDisk(directory)
  if (slowDisk === undefined) return skip('it needs Linux and a C compiler')
  const monitor = slowDisk.monitor({ syncDelayUs: 0, writeBytesPerSecond: 0 }, ['*.log', '*.sst', '*.log'])

  for (let run = 0; run < 2; run++) await runCommand(process.execPath, ['-e', script], directory, monitor.env)

  const [log, table, shadowed, other] = monitor.read()
  expect(log).toEqual({ bytes: 70, syncs: 4 })
  expect(table).toEqual({ bytes: 1400, syncs: 2 })
  expect(shadowed).toEqual({ bytes: 0, syncs: 0 })
  expect(other).toEqual({ bytes: 6, syncs: 0 })
})
