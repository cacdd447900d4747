// @module-tag long
import { createHash } from 'node:crypto'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import { connect } from '@stratakv/client/grpc'
import { beforeAll, describe, expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'
import { freeAddresses, testDirectory } from './support/runbook.ts'
import { startNode } from './support/test-cluster.ts'

/** The hash of each file. Lock files are left out, because a node must lock a directory before it reads it. */
async function contentsOf(directory: string): Promise<Record<string, string>> {
  const contents: Record<string, string> = {}
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (!entry.isFile() || entry.name === 'LOCK') continue
    contents[relative(directory, path)] = createHash('sha256')
      .update(await readFile(path))
      .digest('hex')
  }
  return contents
}

async function edit(path: string, change: (bytes: Buffer) => unknown): Promise<void> {
  const bytes = await readFile(path)
  change(bytes)
  await writeFile(path, bytes)
}

/** Raises the format of a one-line JSON file that ends with a checksum of what precedes it. */
async function raiseJsonFormat(path: string, field: string, checksum: (text: string) => string): Promise<void> {
  const text = await readFile(path, 'utf8')
  const content = text.slice(0, text.lastIndexOf(`,"${field}"`)).replace(/"format":\d+/, '"format":99')
  await writeFile(path, `${content},"${field}":"${checksum(content)}"}\n`)
}

const raisePdFormat = (directory: string) =>
  edit(`${directory}/pd/metadata.log`, (bytes) => {
    bytes.writeUInt32LE(99, 8)
    bytes.writeUInt32LE(crc32(bytes.subarray(0, 24)), 24)
  })

describe('data in a newer format', () => {
  let command: string
  let original: string
  beforeAll(async () => {
    command = await bundleCli()
    original = await mkdtemp(join(tmpdir(), 'stratakv-formats-'))
    // After a kill there is something to recover, so opening any part would change its files.
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '-s', original] })
    await using client = await connect({ pd: [node.pd] })
    await client.txn((txn) => txn.put('key', 'value'))
    return () => rm(original, { recursive: true })
  })

  async function copyOfNode(): Promise<string> {
    const directory = await testDirectory()
    await cp(original, directory, { recursive: true })
    return directory
  }

  it.each<[string, (directory: string) => Promise<void>]>([
    [
      'the data directory',
      (directory) =>
        raiseJsonFormat(`${directory}/STRATAKV`, 'crc32', (text) => crc32(text).toString(16).padStart(8, '0')),
    ],
    [
      'the engine',
      async (directory) =>
        edit(`${directory}/kv/${await readdir(`${directory}/kv`)}/STRATAKV-SYNCED`, (bytes) => {
          bytes.writeUInt32BE(99, 8)
          bytes.writeUInt32BE(crc32(bytes.subarray(0, 20)), 20)
        }),
    ],
    [
      'the Raft log',
      (directory) =>
        edit(`${directory}/raft-engine/0000000000000001.raftlog`, (bytes) =>
          bytes.fill(99, bytes.indexOf(2), bytes.indexOf(2) + 1),
        ),
    ],
    ["PD's metadata", raisePdFormat],
  ])('is refused, and no file changes: %s', async (_, raiseFormat) => {
    const directory = await copyOfNode()
    await raiseFormat(directory)
    const before = await contentsOf(directory)
    const exit = await NodeProcess.run({ command, flags: [...anyPorts, '-s', directory] })
    expect(exit).toMatchObject({ code: 1, stderr: expect.stringMatching(/format (version )?99/) })
    expect(await contentsOf(directory)).toEqual(before)
  })

  it('is refused by a standalone PD member', async () => {
    const directory = await testDirectory()
    const [address] = await freeAddresses(1)
    const member = { command, subcommand: 'pd', flags: ['-s', directory, '-A', address!, '--join', address!] } as const
    await (await startNode(member)).stop('SIGKILL')
    await raisePdFormat(directory)
    const dataFiles = async () =>
      Object.entries(await contentsOf(directory)).filter(([path]) => !path.includes('profiles'))
    const before = await dataFiles()
    expect(await NodeProcess.run(member)).toMatchObject({ code: 1, stderr: expect.stringContaining('version 99') })
    expect(await dataFiles()).toEqual(before)
  })

  it('is refused by restore before it writes', async () => {
    const backup = `${await testDirectory()}/backup`
    const source = await startNode({ command, flags: [...anyPorts, '-s', await copyOfNode()] })
    const target = await startNode({ command, flags: [...anyPorts, '--memory'] })
    const taken = await NodeProcess.run({ command, subcommand: 'backup', flags: ['--pd', source.pd, backup] })
    expect(taken).toMatchObject({ code: 0 })
    await raiseJsonFormat(`${backup}/backup.json`, 'sha256', (text) => createHash('sha256').update(text).digest('hex'))
    const exit = await NodeProcess.run({ command, subcommand: 'restore', flags: ['--pd', target.pd, backup] })
    expect(exit).toMatchObject({ code: 1, stderr: expect.stringContaining('99') })
    await using client = await connect({ pd: [target.pd] })
    expect(await client.txn((txn) => txn.get('key'))).toBeUndefined()
  })

  it('does not keep a node from starting if it is only profile or metric history', async () => {
    const directory = await copyOfNode()
    const history = Buffer.concat([Buffer.alloc(4), serialize({ format: 99 })])
    history.writeUInt32LE(crc32(history.subarray(4)))
    await writeFile(`${directory}/history`, history)
    await mkdir(`${directory}/profiles/recent-99`, { recursive: true })
    await writeFile(`${directory}/profiles/recent-99/index`, 'newer')
    const node = await startNode({ command, flags: [...anyPorts, '--status-addr', '127.0.0.1:0', '-s', directory] })
    expect(await node.stop('SIGTERM')).toMatchObject({ code: 0 })
    expect(await readFile(`${directory}/profiles/recent-99/index`, 'utf8')).toBe('newer')
  })
})
