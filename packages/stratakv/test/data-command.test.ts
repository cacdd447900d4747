import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it } from 'vitest'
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
async function run(args: readonly string[], input = '') {
  const child = spawn(process.execPath, [command, ...args, '--pd', node.pd])
  const ended = once(child, 'close')
  child.stdin.end(input)
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)])
  const [code] = await ended
  return { code, stdout, stderr }
}

it('`put`, `get`, `scan` and `delete` work with transactional and with raw keys, as text, hex and JSON', async () => {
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
