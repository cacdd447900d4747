// @module-tag slow
// @module-tag low-risk
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import type { TikvClient } from '@stratakv/client'
import { open } from '@stratakv/kv'
import { encodeKey, encodeRecord } from '@stratakv/kv/internal/format'
import { StorageNode } from '@stratakv/server'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Shell } from '../src/shell/shell.ts'

const [ctrlC, ctrlD] = ['\x03', '\x04']
let node: StorageNode
let client: TikvClient
let directory: string

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-shell-'))
  node = await StorageNode.open({
    config: { 'storage.engine': 'memory', 'storage.api-version': 2, 'storage.enable-ttl': true },
  })
  client = node.store.createClient({ keyspace: { id: 0, name: 'DEFAULT' } })
})
afterAll(async () => {
  await client.close()
  await node.close()
  await rm(directory, { recursive: true })
})

/** Starts a shell whose results and errors go to one transcript, as on a terminal. */
function startShell(isInteractive = true) {
  const [input, output] = [new PassThrough(), new PassThrough({ encoding: 'utf8' })]
  let transcript = ''
  output.on('data', (text) => {
    transcript += text
  })
  const options = { mode: 'txn', isInteractive, historyFile: join(directory, 'history') } as const
  const failureCount = new Shell({ client, input, output, errors: output }, options).run()
  return {
    input,
    failureCount,
    transcript: () => transcript,
    /** Types `keys`, and waits for new output that contains `expected`. */
    async type(keys: string, expected: string) {
      const start = transcript.length
      input.write(keys)
      while (!transcript.includes(expected, start)) await new Promise((resolve) => output.once('data', resolve))
    },
  }
}

async function script(...lines: string[]): Promise<[number, string]> {
  const shell = startShell(false)
  shell.input.end(lines.join('\n'))
  return [await shell.failureCount, shell.transcript()]
}

const scan = async (prefix: string) => (await script(`scan ${prefix}`))[1]

describe('a transaction', () => {
  it('sees its own writes, which others see only after the commit', async () => {
    const shell = startShell()
    await shell.type('begin\rput ["own", 1] "a b"\rput ["own", 2] {"n": 2}\rscan ["own"]\r', '["own",2]\t{"n": 2}\n')
    expect(shell.transcript()).toContain('txn*> ')
    expect(await scan('["own"]')).toBe('')
    await shell.type('commit\r', 'committed at')
    expect(await scan('["own"]')).toBe('["own",1]\t"a b"\n["own",2]\t{"n": 2}\n')
    shell.input.end()
    expect(await shell.failureCount).toBe(0)
  })

  it.each(['put ["hot"] 1', 'get ["hot"]', 'scan ["hot"]'])('names the key that conflicts with `%s`', async (line) => {
    await script('put ["hot"] 0')
    const shell = startShell()
    await shell.type(`begin\r${line}\rput loser value\rscan loser\r`, 'loser\tvalue')
    await script('put ["hot"] 2')
    await shell.type('commit\r', 'error: conflict: another transaction has written or locked the key ["hot"]')
    await shell.type('commit\r', 'no transaction is open')
    expect(await scan('loser')).toBe('')
    shell.input.end()
  })

  it.each([`${ctrlC}commit\r`, ctrlD, 'exit\rcommit\r', 'rollback\rexit\r'])('is discarded by %j', async (keys) => {
    const shell = startShell()
    await shell.type('begin\rput discarded value\rscan discarded\r', 'discarded\tvalue')
    shell.input.write(keys)
    await shell.failureCount
    expect(await scan('discarded')).toBe('')
  })

  it('is discarded by Ctrl-C even if a commit was typed ahead', async () => {
    const shell = startShell()
    await shell.type('begin\rput ahead value\rscan ahead\r', 'ahead\tvalue')
    shell.input.write(`commit\r${ctrlC}`)
    await shell.failureCount
    expect(await scan('ahead')).toBe('')
  })

  it('is rolled back when a script ends or fails', async () => {
    expect(await script('begin', 'put script/a 1')).toEqual([1, expect.stringContaining('was rolled back')])
    for (const bad of ['put script/b \\q', 'putt script/b 2', 'raw', 'begin', 'watch', 'get a --at 2027-01-01']) {
      const [, output] = await script('begin', 'put script/a 1', bad, 'commit', 'put script/c 3')
      expect(output).toContain('the rest of the input was skipped')
    }
    await script('raw', 'begin', 'txn', 'put script/d 4')
    expect(await scan('script/')).toBe('')
    await script('begin', 'get script/e', 'put script/e 5', 'commit')
    expect(await scan('script/')).toBe('script/e\t5\n')
  })
})

describe('watch', () => {
  it('prints the changes of a prefix until Ctrl-C, which returns to the prompt', async () => {
    const shell = startShell()
    await shell.type('watch ["feed"]\r', 'watching for changes')
    const printed = shell.type('', '\tdelete\t["feed",1]\n')
    await script('put ["feeder"] 0', 'put ["feed",1] true --ttl 1h', 'delete ["feed",1]')
    await printed
    expect(shell.transcript()).toMatch(/stop\n\d+\tput\t\["feed",1]\ttrue\texpires \S+\n\d+\tdelete/)
    await shell.type(`${ctrlC}get ["feeder"]\r`, '0\n')
    shell.input.end()
    expect(await shell.failureCount).toBe(0)
  })

  it('replays the changes after a timestamp', async () => {
    const from = await client.timestamp()
    const [, output] = await script('put replay 1', 'put replay 2', `watch replay --from ${from} --limit 1 --json`)
    expect(JSON.parse(output.split('\n')[1]!)).toEqual({
      timestamp: expect.any(String),
      type: 'put',
      key: 'replay',
      value: '1',
    })
  })

  it('prints raw changes only in raw mode', async () => {
    const shell = startShell()
    await shell.type('raw\rwatch kind/\r', 'watching for changes')
    const printed = shell.type('', '\tput\tkind/raw\t2\texpires ')
    await script('put kind/txn 1', 'raw', 'put kind/raw 2 --ttl 1h')
    await printed
    expect(shell.transcript()).not.toContain('kind/txn')
    shell.input.end(`${ctrlC}${ctrlD}`)
    await shell.failureCount
  })
})

it('treats an expired value as missing, but marks it in a scan', async () => {
  await client.txn((txn) =>
    txn.put(encodeKey(['old']), encodeRecord({ version: 7n, payload: Buffer.from('1'), expiresAtMs: 1000 })),
  )
  expect(await script('get ["old"]')).toEqual([1, 'error: key ["old"] expired at 1970-01-01T00:00:01.000Z\n'])
  expect(await scan('["old"]')).toBe('["old"]\t1\texpired 1970-01-01T00:00:01.000Z\n')
})

it('indexes a value with a TTL, so that @stratakv/kv deletes it once it has expired', { tags: 'long' }, async () => {
  await using db = await open(client, { sweepIntervalMs: 50 })
  const from = await client.timestamp()
  await script('put ["swept"] 1 --ttl 1s')
  const [, changes] = await script(`watch ["swept"] --from ${from} --limit 2`)
  expect(changes).toContain('\tdelete\t["swept"]\n')
  await db.set(['indexed'], 1, { ttlMs: 3_600_000 })
  expect(await scan('\\xff')).toContain('\texpiry index of ["indexed"]\n')
})

it('warns about a value that is not JSON under a tuple key', async () => {
  expect(await script('put ["bare"] Ada')).toEqual([0, expect.stringContaining('warning: the value is not JSON')])
})

it.each(['["compl', '["completed",', '["completed",1'])('completes the tuple key %s', async (typed) => {
  await script('put ["completed",12] 1')
  const shell = startShell()
  await shell.type(`get ${typed}`, typed)
  await shell.type('\t', '2] ')
  shell.input.end()
  await shell.failureCount
})
