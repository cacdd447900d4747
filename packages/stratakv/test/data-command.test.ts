// @module-tag low-risk
// @module-tag slow
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { open } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let node: NodeProcess

beforeAll(async () => {
  command = await bundleCli()
  node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
})
afterAll(() => node[Symbol.asyncDispose]())

/** Runs a command with `input` as its standard input. */
async function run(args: readonly string[], input: string | Uint8Array = '', pd = node.pd) {
  const child = spawn(process.execPath, [command, ...args, '--pd', pd])
  const ended = once(child, 'close')
  child.stdin.end(input)
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)])
  const [code] = await ended
  return { code, stdout, stderr }
}

it('`put`, `get`, `scan` and `delete` work with transactional and with raw keys, as text, hex and JSON', {
  tags: 'long',
}, async () => {
  await run(['put', 'city/ulm', '126000'])
  await run(['put', 'city/bonn', '\\x00\\xff'])
  await run(['put', '--raw', '--hex', '00ff41', '6162'])
  expect(await run(['get', 'city/ulm'])).toEqual({ code: 0, stdout: '126000\n', stderr: '' })
  expect((await run(['scan', 'city/'])).stdout).toBe('city/bonn\t\\x00\\xff\ncity/ulm\t126000\n')
  expect((await run(['scan', '636974792F', '--reverse', '--limit', '1', '--json', '--hex'])).stdout).toBe(
    '{"key":"636974792F756C6D","value":"313236303030"}\n',
  )
  expect((await run(['scan', '--raw', '\\x00', '--json'])).stdout).toBe('{"key":"\\\\x00\\\\xffA","value":"ab"}\n')
  await run(['delete', 'city/ulm', 'city/bonn', 'city/rome'])
  expect(await run(['scan', 'city/', '--keys-only'])).toEqual({ code: 0, stdout: '', stderr: '' })
  expect(await run(['get', 'city/ulm'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('transactional key city/ulm not found'),
  })
})

it('reports conflicting flags and writes nothing', async () => {
  for (const [args, reason] of [
    [['put', 'rejected/a', 'b', '--ttl', '1h'], 'only supported for raw keys'],
    [['scan', 'a', '--start', 'b'], 'a prefix cannot be combined'],
    [['scan', '--raw', '--at', '2027-01-01T00:00:00Z'], 'only supported for transactional keys'],
    [['get', 'a', '--at', '2999-01-01T00:00:00Z'], 'not in the future'],
    [['scan', '--at', '2999-01-01T00:00:00Z'], 'not in the future'],
    [['put', 'rejected/a', '\\q'], 'invalid escape sequence'],
  ] as const) {
    expect(await run(args)).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(reason) })
  }
  expect((await run(['scan', 'rejected/'])).stdout).toBe('')
})

it('`stratakv shell` runs the lines of a file, continues after an error, and then exits with 1', async () => {
  const lines = [
    'put "a key" "its value"',
    'get "a key"',
    'got it',
    'raw',
    'put shell/a 1',
    'scan shell/',
    'exit',
    'scan',
  ]
  const { code, stdout, stderr } = await run(['shell'], lines.join('\n'))
  expect([code, stdout]).toEqual([1, 'its value\nshell/a\t1\n'])
  expect(stderr).toContain("unknown command 'got'")
  expect(await run(['shell'], 'get "a key"')).toEqual({ code: 0, stdout: 'its value\n', stderr: '' })
})

it('`put` stores the exact bytes of standard input or a file, and `get --output` returns them', {
  tags: 'long',
}, async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-put-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const [first, second] = [join(directory, 'first'), join(directory, 'second')]
  // Starts like the header of an expiring record, and has every byte value.
  const bytes = Buffer.from(new Uint8Array(300_000).map((_, index) => 255 - index))
  await run(['put', '["binary"]'], bytes)
  await run(['get', '["binary"]', '--output', first])
  await run(['put', 'binary', '--file', first])
  await run(['get', 'binary', '--output', second])
  expect(bytes.equals(await readFile(second))).toBe(true)

  await run(['put', 'text', '--file', '-'], 'a\\n\n')
  expect(await run(['put', 'text'])).toMatchObject({ code: 1, stderr: expect.stringContaining('missing value') })
  expect((await run(['put', 'text', '--file', directory])).stderr).toMatch(/^error: cannot read the value .*\n$/)
  expect((await run(['get', 'text', '--output', '-'])).stdout).toBe('a\\n\n')
})

it.for([1, 2] as const)('shares its data with @stratakv/kv in API V%i', { tags: 'long' }, async (apiVersion) => {
  const anyPort = '127.0.0.1:0'
  await using served = await StorageNode.open({
    config: {
      'storage.engine': 'memory',
      'server.addr': anyPort,
      'embedded-pd.addr': anyPort,
      'storage.api-version': apiVersion,
      'storage.enable-ttl': apiVersion === 2,
    },
  })
  const pd = (await served.serve()).pd!
  await using db = await open(`tikv://${pd}`)
  const cli = (...args: string[]) => run(args, '', pd)

  await db.set(['users', 42], { name: 'Ada\n' }, { ttlMs: 3_600_000 })
  await cli('put', '["users", 43]', '"Bob"', '--ttl', '1h')
  expect(await db.get(['users', 43])).toBe('Bob')
  expect((await cli('scan', '["users"]')).stdout).toMatch(
    /^\["users",42]\t\{"name":"Ada\\n"}\texpires \d{4}-\S+Z\n\["users",43]\t"Bob"\texpires \S+\n$/,
  )
  // API V2 would also accept this key without a keyspace, as one of TiDB's.
  await cli('put', 'test', 'value')
  expect(await served.txn((txn) => txn.get('test'))).toBeDefined()
})

it('`import` loads JSON lines, including those of `scan --json`, and names an invalid line', {
  tags: 'long',
}, async () => {
  const lines = [
    '{"key":["imported",2],"value":{"name":"Ada"}}',
    '',
    '{"key":["imported",1],"value":[1],"expiresAt":"2100-01-01T00:00:00.000Z"}',
  ]
  expect(await run(['import'], lines.join('\n'))).toMatchObject({ code: 0, stdout: 'imported 2 keys\n' })
  await using db = await open(`tikv://${node.pd}`)
  const expected = [{ value: [1], expiresAtMs: Date.UTC(2100, 0) }, { value: { name: 'Ada' } }]
  expect((await db.page(['imported'])).entries).toMatchObject(expected)
  const { stdout } = await run(['scan', '["imported"]', '--json'])
  await db.clear(['imported'])
  await run(['import'], stdout)
  expect((await db.page(['imported'])).entries).toMatchObject(expected)
  const latin1 = Buffer.from('{"key":"Müller","value":1}', 'latin1')
  for (const line of ['{"key":"a"}', '{"key":"a","value":1,"ttl":1}', '{"key":[],"value":1}', 'text', latin1])
    expect(await run(['import'], Buffer.concat([Buffer.from('\n'), Buffer.from(line)]))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('line 2: '),
    })
})

it('`import` keeps strings and numbers exactly as written', { tags: 'long' }, async () => {
  const values = ['"12345"', '"ü,\\"}:"', '{"a":[6.02e23,9007199254740993],"value":1.0}']
  const lines = [
    `\ufeff{"key":["exact",1],"value":${values[0]}}`,
    `{ "value" : ${values[1]} , "key" : ["exact", 2] }`,
    `{"key":["exact",2.0],"value":${values[2]}}`,
  ]
  expect(await run(['import'], lines.join('\r\n'))).toMatchObject({ code: 0 })
  expect((await run(['scan', '["exact"]'])).stdout).toBe(
    ['1', '2', '2.0'].map((part, index) => `["exact",${part}]\t${values[index]}\n`).join(''),
  )
  expect((await run(['import', 'missing.jsonl'])).stderr).toMatch(/^error: cannot read missing.jsonl: .*\n$/)
})
