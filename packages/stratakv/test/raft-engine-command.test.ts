// @module-tag low-risk
// These tests run the commands as processes. The underlying logic is tested in packages/raft-engine. @module-tag long
import { spawnSync } from 'node:child_process'
import { cp, mkdtemp, open, readdir, readFile, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openRaftEngine } from '@stratakv/raft-engine'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'

let command: string
let directory: string
/** Directory of an intact log: entries 1 to 30 of three regions, in several files. */
let intact: string

const openLog = (directory: string, options = {}) =>
  openRaftEngine(
    { fileSystem: createNodeFileSystem(), clock: systemClock() },
    { directory, targetFileSize: 1024, purgeThreshold: 1 << 20, ...options },
  )

beforeAll(async () => {
  command = await bundleCli()
  directory = await mkdtemp(join(tmpdir(), 'stratakv-raft-engine-'))
  intact = join(directory, 'intact')
  const engine = await openLog(intact)
  for (let index = 1; index <= 30; index++) {
    await engine.write(
      [1, 2, 3].flatMap((regionId) => [
        {
          type: 'append',
          regionId,
          firstIndex: index,
          entries: [new TextEncoder().encode(`entry ${regionId}/${index}`)],
        },
        { type: 'put', regionId, key: Uint8Array.of(0x52), value: Uint8Array.of(index) },
      ]),
      { sync: false },
    )
  }
  await engine.write([{ type: 'compact', regionId: 3, index: 10 }], { sync: true })
  await engine.close()
})
afterAll(async () => {
  await rm(directory, { recursive: true })
})

function run(...flags: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [command, 'raft-engine', ...flags], {
    encoding: 'utf8',
  })
  return { status, stdout, stderr }
}

async function copyOf(name: string): Promise<string> {
  const path = join(directory, name)
  await cp(intact, path, { recursive: true })
  return path
}

async function appendFiles(path: string): Promise<string[]> {
  return (await readdir(path)).filter((name) => name.endsWith('.raftlog')).map((name) => join(path, name))
}

async function flip(path: string, offset: number): Promise<void> {
  const file = await open(path, 'r+')
  const byte = Buffer.alloc(1)
  await file.read(byte, 0, 1, offset)
  byte[0]! ^= 1
  await file.write(byte, 0, 1, offset)
  await file.close()
}

async function contentsOf(path: string): Promise<Record<string, string>> {
  const names = await readdir(path)
  return Object.fromEntries(
    await Promise.all(names.map(async (name) => [name, (await readFile(join(path, name))).toString('hex')] as const)),
  )
}

describe('stratakv raft-engine dump', () => {
  it('prints one line per item, or JSON', () => {
    const { status, stdout, stderr } = run('dump', intact, '--regions', '3')
    expect([status, stderr]).toEqual([0, ''])
    const lines = stdout.trimEnd().split('\n')
    expect(lines[0]).toBe(`${intact}/0000000000000001.rewrite: rewrite file 1, version 2, 69 bytes`)
    expect(lines).toContain('          69  region 3: entry 1, 9 bytes')
    expect(lines).toContain('          69  region 3: put 52 = 01')
    expect(lines.at(-1)).toMatch(/^ +\d+ {2}region 3: compact to 10$/)
    expect(lines.some((line) => line.includes('region 1'))).toBe(false)

    const json = run('dump', intact, '--json', '--payloads')
    const records = json.stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(records.filter(({ type }) => type === 'entries')).toHaveLength(90)
    expect(records.find(({ type, regionId }) => type === 'entries' && regionId === 2)).toMatchObject({
      firstIndex: 1,
      count: 1,
      payloads: [Buffer.from('entry 2/1').toString('hex')],
    })
  })

  it('exits with 1 and reports the location of unreadable data', async () => {
    const log = await copyOf('dump-corrupted')
    const [first] = await appendFiles(log)
    // The checksum of the first batch's items.
    const totalBytes = (await readFile(first!)).readUInt32BE(69 + 3)
    await flip(first!, 69 + totalBytes - 1)
    const { status, stdout } = run('dump', log)
    expect(status).toBe(1)
    expect(stdout).toMatch(
      /\d+ {2}CORRUPTION checksum: checksum mismatch in the items: stored [0-9a-f]{8}, computed [0-9a-f]{8}\n/,
    )
  })

  it('exits when its output pipe is closed', () => {
    const pipeline = `'${process.execPath}' '${command}' raft-engine dump '${intact}' --json --payloads | head -n 1`
    const { status, stdout, stderr } = spawnSync('sh', ['-c', pipeline], { encoding: 'utf8' })
    expect([status, stderr]).toEqual([0, ''])
    expect(JSON.parse(stdout)).toMatchObject({ type: 'file' })
  })

  it('exits with 2 for a path without a log and for invalid region IDs', () => {
    for (const [flags, text] of [
      [['dump', directory], /^error: no log files at /],
      [['dump', join(directory, 'none')], /^error: no such file or directory/],
      [['dump', intact, '--regions', '1,x'], /^error: invalid value "1,x" for --regions: expected region IDs/],
    ] as const) {
      const { status, stdout, stderr } = run(...flags)
      expect([status, stdout]).toEqual([2, ''])
      expect(stderr).toMatch(text)
    }
  })
})

describe('stratakv raft-engine check', () => {
  it('exits with 0 for an intact log and leaves it unchanged', async () => {
    const before = await contentsOf(intact)
    const { status, stdout, stderr } = run('check', intact)
    expect([status, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(/^\d+ files, 0\.0 MiB, 31 batches, 90 entries, 3 regions\nok\n$/)
    expect(await contentsOf(intact)).toEqual(before)
  })

  it('exits with 1 for corruption and the resulting holes, and changes nothing', async () => {
    const log = await copyOf('check-corrupted')
    const files = await appendFiles(log)
    await flip(files[1]!, 100)
    const before = await contentsOf(log)
    const { status, stdout } = run('check', log)
    expect(status).toBe(1)
    expect(stdout).toMatch(/\nerror: (batch|entries) \S+2\.raftlog at 69: /)
    const json = JSON.parse(run('check', log, '--json').stdout)
    expect(json).toMatchObject({ path: log, findings: [{ severity: 'error', offset: 69 }, ...json.findings.slice(1)] })
    expect(await contentsOf(log)).toEqual(before)
  })

  it('exits with 2 when the log cannot be checked', () => {
    const { status, stdout, stderr } = run('check', join(directory, 'none'), '--json')
    expect(status).toBe(2)
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'FS_NOT_FOUND' } })
    expect(stderr).toMatch(/^error: /)
  })
})

describe('stratakv raft-engine repair', () => {
  it('has nothing to do for an intact log', () => {
    expect(run('repair', intact, '--apply')).toEqual({ status: 0, stdout: 'nothing to do\n', stderr: '' })
  })

  it('prints a plan, and executes it with --apply', async () => {
    const log = await copyOf('repair-torn')
    const last = (await appendFiles(log)).at(-1)!
    const bytes = (await readFile(last)).length
    await truncate(last, bytes - 3)
    const before = await contentsOf(log)
    const plan = run('repair', log)
    expect(plan.status).toBe(1)
    expect(plan.stdout).toMatch(
      /at \d+: truncate \d+ bytes \(short: .*\)\n.*BOUNDS: rename .*\n2 file\(s\) to modify; run again with --apply\n$/,
    )
    expect(await contentsOf(log)).toEqual(before)

    const done = run('repair', log, '--apply')
    expect(done.status).toBe(0)
    expect(done.stdout).toContain(`modified ${last}, original saved as ${last}.bak\n`)
    expect(done.stdout).toMatch(/BOUNDS.bak\ndone\n$/)
    expect((await readFile(`${last}.bak`)).length).toBe(bytes - 3)
    expect(run('check', log).status).toBe(0)
    const engine = await openLog(log, { recoveryMode: 'absolute-consistency' })
    expect(engine.lastIndex(1)).toBe(30)
    // The compaction was in the batch that was truncated.
    expect(engine.firstIndex(3)).toBe(1)
    await engine.close()
  })

  it('requires a rule for a hole, and applies it', async () => {
    const log = await copyOf('repair-hole')
    const files = await appendFiles(log)
    await flip(files[1]!, 71)
    const undecided = run('repair', log, '--apply')
    expect(undecided.status).toBe(1)
    expect(undecided.stdout).toMatch(
      /region 1 has a hole between indexes \d+ and \d+: add a rule, such as --rule 'hole:drop-incoming regions=1'\n/,
    )
    expect(undecided.stdout).toMatch(/3 hole\(s\) without a matching rule; nothing was changed\n$/)
    const rules = ['--rule', 'hole:drop-incoming regions=1,2', '--rule', 'hole:drop-existing']
    const done = run('repair', log, '--apply', '--json', ...rules)
    expect(done.status).toBe(0)
    const { changed, files: planned, quarantined } = JSON.parse(done.stdout)
    expect(changed).toHaveLength(planned.length + quarantined.length)
    expect(run('check', log).status).toBe(0)
    const engine = await openLog(log)
    // Two regions keep the entries before the hole, and the third keeps those after it.
    expect(engine.firstIndex(1)).toBe(1)
    expect(engine.lastIndex(1)).toBeLessThan(30)
    expect(engine.lastIndex(2)).toBe(engine.lastIndex(1))
    expect(engine.lastIndex(3)).toBe(30)
    await engine.close()
  })

  it('rejects invalid rules and a log that is in use', async () => {
    const wrong = run('repair', intact, '--rule', 'hole')
    expect([wrong.status, wrong.stderr]).toEqual([2, expect.stringMatching(/^error: repair rule "hole": /)])
    const log = await copyOf('repair-in-use')
    const engine = await openLog(log)
    try {
      const [first] = await appendFiles(log)
      await flip(first!, 75)
      const inUse = run('repair', log, '--apply', '--rule', 'hole:drop-existing')
      expect([inUse.status, inUse.stderr]).toEqual([2, expect.stringMatching(/is locked by/)])
    } finally {
      await engine.close()
    }
  })
})

describe('stratakv raft-engine convert', () => {
  it('converts to version 1 and back with identical contents', async () => {
    const [v1, v2] = [join(directory, 'v1'), join(directory, 'v2')]
    const first = run('convert', intact, v1, '--format-version', '1')
    expect([first.status, first.stderr]).toEqual([0, ''])
    expect(first.stdout).toMatch(/: version 1, \d+ files, 0\.0 MiB, 31 batches; verified against /)
    const second = run('convert', v1, v2, '--format-version', '2', '--json')
    expect(JSON.parse(second.stdout)).toMatchObject({ version: 2, batchCount: 31, skippedCount: 0 })
    expect((await readFile(join(v1, '0000000000000001.raftlog')))[60]).toBe(1)
    const engine = await openLog(v1, { formatVersion: 1 })
    expect([engine.firstIndex(3), engine.lastIndex(3)]).toEqual([10, 30])
    expect(new TextDecoder().decode(await engine.entry(2, 17))).toBe('entry 2/17')
    await engine.close()
    const { LOCK: _, ...source } = await contentsOf(intact)
    const back = Object.entries(await contentsOf(v2))
    for (const [name, hex] of back) expect(hex, name).toBe(source[name])
  })

  it('rejects an existing target, a corrupted log, and an invalid version', async () => {
    const log = await copyOf('convert-corrupted')
    const [first] = await appendFiles(log)
    await flip(first!, 100)
    const target = join(directory, 'never')
    for (const [flags, status, text] of [
      [[intact, log, '--format-version', '1'], 2, /already exists/],
      [[log, target, '--format-version', '1'], 2, /is corrupted at /],
      [[intact, target], 1, /required option '--format-version/],
      [[intact, target, '--format-version', '3'], 1, /Allowed choices are 1, 2/],
    ] as const) {
      const failed = run('convert', ...flags)
      expect(failed.status).toBe(status)
      expect(failed.stderr).toMatch(text)
    }
    expect(await readdir(directory)).not.toContain('never')
  })
})
