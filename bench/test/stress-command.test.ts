// @module-tag low-risk
// @module-tag long
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeFileSystem } from '@stratakv/file-io'
import { checkLog } from '@stratakv/raft-engine/tools'
import { afterAll, describe, expect, it } from 'vitest'

/** This process's options for Node make it load TypeScript. */
const command = [...process.execArgv, join(import.meta.dirname, '../src/raft-engine/stress/main.ts')]
const directory = await mkdtemp(join(tmpdir(), 'stratakv-stress-'))
afterAll(() => rm(directory, { recursive: true }))

const run = (...args: string[]) => spawnSync(process.execPath, [...command, ...args], { encoding: 'utf8' })
const check = (log: string) => checkLog({ fileSystem: createNodeFileSystem() }, { paths: [log] })

describe('npm run stress', () => {
  const quick = ['--batches', '50', '--entry-size', '64B', '--target-file-size', '64KiB', '--purge-threshold', '1MiB']

  it('writes to a new directory and prints statistics', async () => {
    const log = join(directory, 'stress')
    const { status, stdout, stderr } = run(log, ...quick, '--purge-rewrite-threshold', '1MiB', '--read-threads', '1')
    expect([status, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(
      /^\d+\.\d s\nwrite {5}50 batches, \d+\/s, fairness 1\.00\n {10}latency in us: min .*, p99\.9 \d+, max \d+\n/,
    )
    expect(stdout).toMatch(/\npayloads {2}0\.2 MiB, /)
    // 50 batches of 5 regions with 10 entries each.
    expect(await check(log)).toMatchObject({ entryCount: 2500, findings: [] })
  })

  it('prints partial statistics when interrupted, and leaves an intact log', async () => {
    const log = join(directory, 'stress-interrupted')
    const child = spawn(process.execPath, [...command, log, '--time', '10m', '--json'])
    let stdout = ''
    child.stdout.on('data', (chunk) => {
      stdout += chunk
    })
    const exited = once(child, 'exit')
    // Writing has started once a log file is longer than its header.
    const hasWritten = async () => {
      const status = await stat(join(log, '0000000000000001.raftlog')).catch(() => undefined)
      return (status?.size ?? 0) > 1000
    }
    while (child.exitCode === null && !(await hasWritten())) await new Promise((resolve) => setTimeout(resolve, 20))
    child.kill('SIGINT')
    expect(await exited).toEqual([0, null])
    const { write, elapsedMs } = JSON.parse(stdout)
    expect(elapsedMs).toBeLessThan(600_000)
    expect(write.latency.count).toBeGreaterThan(0)
    const report = await check(log)
    expect(report).toMatchObject({ batchCount: write.latency.count, findings: [] })
  })

  it('does not write to an existing log without --reuse-data', async () => {
    const log = join(directory, 'in-the-way')
    run(log, ...quick, '--purge-rewrite-threshold', '1MiB')
    const before = await check(log)
    const rejected = run(log, ...quick)
    expect([rejected.status, rejected.stderr]).toEqual([
      1,
      expect.stringMatching(/already contains a log: use another directory/),
    ])
    expect(await check(log)).toEqual(before)
    const flags = [...quick, '--purge-rewrite-threshold', '1MiB', '--format-version', '1', '--seed', '7', '--json']
    const taken = run(log, '--reuse-data', ...flags, '--write-without-sync', '--payloads', 'repeated')
    expect([taken.status, taken.stderr]).toEqual([0, ''])
    expect(JSON.parse(taken.stdout)).toMatchObject({
      write: { latency: { count: 50 } },
      payloadBytes: 50 * 5 * 10 * 64,
    })
    expect(await check(log)).toMatchObject({ findings: [] })
  })

  it.each([
    ['--time', 'soon', /--time: expected a duration/],
    ['--entry-size', 'big', /--entry-size: expected a size/],
    ['--write-ops-per-thread', '-1', /--write-ops-per-thread: expected an integer/],
    ['--regions', '4', /batchRegionCount: 5 regions in a batch/],
    ['--force-compact-factor', '1', /compactFactor: 1 is not between/],
    ['--purge-threshold', '1MiB', /raft-engine.purge-threshold is 1048576/],
  ])('rejects %s %s', (flag, value, text) => {
    const { status, stderr } = run(join(directory, 'rejected'), flag, value)
    expect(status).toBe(1)
    expect(stderr).toMatch(text)
  })
})
