// @module-tag slow
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { StorageNode } from '@stratakv/server'
import { simulatedClock } from '@stratakv/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ProgressLine } from '../src/progress-line.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let directory: string
let dataDir: string

beforeAll(async () => {
  command = await bundleCli()
  directory = await mkdtemp(join(tmpdir(), 'stratakv-doctor-command-'))
  dataDir = join(directory, 'data')
  await using node = await NodeProcess.start({
    command,
    flags: [...anyPorts, '--data-dir', dataDir],
  })
  await node.stop('SIGTERM')
})
afterAll(async () => {
  await rm(directory, { recursive: true })
})

const doctor = (...flags: string[]) =>
  spawnSync(process.execPath, [command, 'doctor', '--data-dir', dataDir, ...flags], { encoding: 'utf8' })

describe('stratakv doctor', { tags: 'long' }, () => {
  it('exits with 0 for a healthy directory', () => {
    const { status, stdout, stderr } = doctor()
    expect([status, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(
      /format {4}1, last opened by \S+\n {2}engine {4}\w+\n {2}cluster {3}\d+\n {2}store {5}1, 1 regions\n/,
    )
    expect(stdout).toMatch(/\nhealthy\n$/)
  })

  it('checks PD and every store of a machine', async () => {
    const machine = join(directory, 'machine')
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '-s', machine, '--stores', '2'] })
    await node.stop('SIGTERM')
    expect(doctor('--data-dir', machine)).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/store-1\n.*store-2\n/s),
    })
    for (const name of ['store-1', 'pd']) await rm(join(machine, name), { recursive: true })
    const { status, stdout } = doctor('--data-dir', machine)
    expect([status, ...stdout.match(/(?<=DIRECTORY_MISSING ).*/g)!]).toEqual([1, `${machine}/store-1`, `${machine}/pd`])
  })

  it('does not call a directory healthy if it could not check a custom part', async () => {
    const custom = join(directory, 'custom')
    const node = await StorageNode.open({
      dataDir: custom,
      parts: { engine: (part) => openRocksdbEngine({ path: part.directory }) },
    })
    await node.close()
    const { status, stdout } = doctor('--data-dir', custom)
    expect(status).toBe(0)
    expect(stdout).toMatch(/info: NOT_CHECKED .*\n {2}the data is in a custom engine/)
    expect(stdout).toMatch(/\n0 errors, 0 warnings; not checked: \S+engine\n$/)
  })

  it('exits with 1 and advice for findings; --json reports the same; --repair fixes them', async () => {
    const marker = join(dataDir, 'STRATAKV')
    const original = await readFile(marker)
    await writeFile(marker, original.subarray(0, 40))
    const { status, stdout } = doctor()
    expect(status).toBe(1)
    expect(stdout).toMatch(/error: MARKER_CORRUPTED .*STRATAKV\n {2}.*\n {2}advice: .*--repair/)
    expect(stdout).toMatch(/\n1 errors, 0 warnings\n$/)
    const json = doctor('--json')
    expect(json.status).toBe(1)
    expect(JSON.parse(json.stdout)).toMatchObject({
      directory: dataDir,
      findings: [{ code: 'MARKER_CORRUPTED', severity: 'error', repair: 'rewrite-marker' }],
      facts: { clusterIds: { kv: expect.stringMatching(/^\d+$/) } },
    })
    const repaired = doctor('--repair')
    expect([repaired.status, repaired.stdout]).toEqual([0, expect.stringMatching(/repaired: .*healthy\n$/s)])
    expect(doctor().status).toBe(0)
  })

  it('shows how far the timestamps of a cluster are ahead of the wall clock', async () => {
    const flags = [...anyPorts, '--data-dir', join(directory, 'clock')]
    const preload = join(directory, 'one-hour-ahead.cjs')
    await writeFile(preload, 'const now = Date.now; Date.now = () => now() + 3_600_000')
    const ahead = await NodeProcess.start({ command, flags, launcher: ['env', `NODE_OPTIONS=--require ${preload}`] })
    await ahead.stop('SIGTERM')
    expect(doctor('--data-dir', join(directory, 'clock')).stdout).toMatch(/CLOCK_OFFSET.*about 3\d{3} s ahead/s)
    await using node = await NodeProcess.start({ command, flags })
    await node.logged('timestamps are ahead of the wall clock')
    const { stdout } = spawnSync(process.execPath, [command, 'doctor', '--pd', node.pd], { encoding: 'utf8' })
    expect(stdout).toMatch(/warning: CLOCK_OFFSET.*(1h|59m)\w* ahead/s)
  })

  it('exits with 2 when the directory cannot be checked', async () => {
    const missing = spawnSync(process.execPath, [command, 'doctor', '-s', join(directory, 'none')], {
      encoding: 'utf8',
    })
    expect(missing.status).toBe(2)
    expect(missing.stdout).toMatch(/^defaults on .*\n( {2}.*\n){3}\n$/)
    expect(missing.stderr).toMatch(/^error: .*does not exist/)
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--data-dir', dataDir] })
    const inUse = doctor('--json', '--repair')
    expect(inUse.status).toBe(2)
    expect(JSON.parse(inUse.stdout)).toMatchObject({ error: { code: 'SERVER_DATA_DIRECTORY_IN_USE' } })
    await node.stop('SIGTERM')
  })
})

describe('ProgressLine', () => {
  const shown = async (isTTY: boolean) => {
    const clock = simulatedClock()
    let text = ''
    const line = new ProgressLine(
      {
        isTTY,
        write: (part) => {
          text += part
        },
      },
      clock,
    )
    for (let percent = 0; percent < 100; percent++) {
      line.show(`${percent}%`)
      await clock.advance(150)
    }
    line.show('100%', true)
    line.end()
    return text
  }

  it('updates one line on a terminal', async () => {
    const text = await shown(true)
    expect(text.split('\n')).toHaveLength(2)
    expect(text.endsWith('\r\u001b[K100%\n')).toBe(true)
    expect(text.split('\r').length).toBeGreaterThan(40)
  })

  it('prints periodic lines when not on a terminal', async () => {
    expect(await shown(false)).toBe('67%\n100%\n')
  })
})
