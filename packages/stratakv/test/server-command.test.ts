// @module-tag low-risk
// @module-tag slow
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { RequestHeader, TsoRequest } from '@stratakv/proto/pdpb'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { pdMethods, RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute, rawGet, rawPut } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess, NotReadyError } from './support/node-process.ts'

let command: string
let directory: string
let dataDir: string

beforeAll(async () => {
  command = await bundleCli()
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-command-'))
  dataDir = join(directory, 'data')
})
afterEach(() => rm(directory, { recursive: true }))

const start = (...flags: string[]) =>
  NodeProcess.start({ command, flags: [...anyPorts, '--data-dir', dataDir, ...flags] })
const run = (...flags: string[]) => NodeProcess.run({ command, flags })
/** Expects exit code 1 and a one-line error. */
async function rejection(...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...flags)
  expect([code, stdout], stderr).toEqual([1, ''])
  expect(stderr).toMatch(/^error: .*\n$/)
  return stderr
}

/** Writes sequentially over one connection until it breaks. Returns the acknowledged keys. */
async function writeUntilBroken(node: NodeProcess, callerCount: number, onAcknowledged: (count: number) => void) {
  const store = new RpcClient(node.store)
  using pd = new RpcClient(node.pd)
  const route = await findRoute(pd)
  const acknowledged: string[] = []
  await Promise.all(
    Array.from({ length: callerCount }, async (_, caller) => {
      for (let index = 0; index < 1_000_000; index++) {
        const key = `${caller} ${index}`
        try {
          await rawPut(store, route, key, `value of ${key}`)
        } catch {
          return
        }
        acknowledged.push(key)
        onAcknowledged(acknowledged.length)
      }
    }),
  )
  store[Symbol.dispose]()
  return acknowledged
}

const keysPerRequest = 500

async function expectAll(node: NodeProcess, keys: readonly string[]): Promise<void> {
  using store = new RpcClient(node.store)
  using pd = new RpcClient(node.pd)
  const { context } = await findRoute(pd)
  for (let start = 0; start < keys.length; start += keysPerRequest) {
    const requested = keys.slice(start, start + keysPerRequest)
    const request = kvrpcpb.RawBatchGetRequest.create({ context, keys: requested.map(bytes) })
    const { pairs } = await store.call(tikvMethods.rawBatchGet, request)
    const found = new Map(pairs.map(({ key, value }) => [String(Buffer.from(key)), String(Buffer.from(value))]))
    expect(found).toEqual(new Map(requested.map((key) => [key, `value of ${key}`])))
  }
}

describe('a second node', { tags: 'long' }, () => {
  it('on the same directory is rejected with the reason, and the first keeps running', async () => {
    await using first = await start()
    const text = await rejection(...anyPorts, '--data-dir', dataDir)
    expect(text).toContain(`data directory ${dataDir} is in use by`)
    expect(text).toContain(String(first.pid))
    expect(text).toContain('use another directory')
    await expectAll(first, [])
    expect(await first.stop('SIGTERM')).toMatchObject({ code: 0 })
  })

  it('can use the directory as soon as the first is killed', async () => {
    await using first = await start()
    await first.stop('SIGKILL')
    await using second = await start()
    expect(second.pid).not.toBe(first.pid)
  })
})

describe('a port in use', () => {
  for (const [flag, key] of [
    ['--addr', 'server.addr'],
    ['--pd-addr', 'embedded-pd.addr'],
    ['--status-addr', 'server.status-addr'],
  ] as const) {
    it(`is reported together with ${key}`, async () => {
      const server = createServer()
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
      const address = `127.0.0.1:${(server.address() as { port: number }).port}`
      const text = await rejection(...anyPorts, '--data-dir', dataDir, flag, address)
      expect(text).toBe(`error: ${address} is in use by another process: stop it, or set ${key} to another address\n`)
      await new Promise((resolve) => server.close(resolve))
    })
  }
})

describe('a configuration', { tags: 'long' }, () => {
  const withFile = async (toml: string) => {
    const path = join(directory, 'node.toml')
    await writeFile(path, toml)
    return ['--config', path, ...anyPorts, '--data-dir', dataDir] as const
  }

  it('with invalid TOML is rejected with the line number', async () => {
    expect(await rejection(...(await withFile('[storage]\nreserve-space = = 1\n')))).toMatch(
      /node\.toml: line 2, column/,
    )
  })

  it('with an invalid value is rejected with the key, the value and what is expected', async () => {
    const cases = [
      [
        'log.level = 5',
        'invalid value 5 for configuration key log.level: expected "debug" or "info" or "warn" or "error" or "fatal"',
      ],
      ['storage.max-key-size = "1GiB"', 'configuration key storage.max-key-size: expected a size'],
      [
        'storage.api-version = 3',
        'invalid value 3 for configuration key storage.api-version: expected 1 or 2 or "auto"',
      ],
    ] as const
    for (const [toml, text] of cases) expect(await rejection(...(await withFile(toml)))).toContain(text)
  })

  it('that does not exist is rejected with its path', async () => {
    const path = join(directory, 'missing.toml')
    expect(await rejection('--config', path)).toContain(`configuration file ${path}: ENOENT`)
  })

  it('with an unknown key logs a suggestion and starts; flags override the file', async () => {
    const flags = await withFile(
      '[storage]\nreserve-spac = "1GiB"\ndata-dir = "/nowhere/at/all"\n[log]\nformat = "json"\n',
    )
    await using node = await NodeProcess.start({ command, flags })
    const { stderr } = await node.stop('SIGTERM')
    const lines = stderr
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { level: string; message: string })
    expect(lines[0]!.level).toBe('WARN')
    expect(lines[0]!.message).toBe(
      'ignoring unknown configuration key storage.reserve-spac; did you mean storage.reserve-space?',
    )
    expect(await readFile(join(dataDir, 'STRATAKV'), 'utf8')).toMatch(
      /^\{"product":"stratakv","format":1,"engine":"rocksdb","clusterId":"\d+","parts":\["kv","pd","raft-engine"\],"createdBy":".+","lastOpenedBy":".+","crc32":"[0-9a-f]{8}"\}\n$/,
    )
  })

  it('printed by `stratakv config` is accepted by the node', async () => {
    const { status, stdout } = spawnSync(process.execPath, [command, 'config'], { encoding: 'utf8' })
    expect(status).toBe(0)
    const uncommented = stdout.replace(/^# ([a-z0-9.-]+ = )/gm, '$1')
    expect(uncommented).toContain('\nreserve-space = "64MiB"')
    await using node = await NodeProcess.start({ command, flags: await withFile(uncommented) })
    const { stderr } = await node.stop('SIGTERM')
    expect(stderr).not.toContain('unknown configuration key')
  })
})

describe('shutdown', () => {
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
    it(`by ${signal} under load is clean and loses no acknowledged write`, async () => {
      await using node = await start()
      const keys = await writeUntilBroken(node, 32, (count) => {
        if (count === 500) node.signal(signal)
      })
      const { code, stderr } = await node.exited
      expect(stderr).toContain(`${signal}: shutting down`)
      expect(stderr).toContain('shut down cleanly')
      expect(code).toBe(0)
      expect(keys.length).toBeGreaterThanOrEqual(500)
      await using again = await start()
      await expectAll(again, keys)
      await again.stop('SIGTERM')
    })
  }

  it('by repeated SIGKILL under load loses no acknowledged write, and timestamps keep increasing', {
    tags: 'long',
  }, async () => {
    const keys = new Set<string>()
    let lastTimestamp = 0n
    for (let round = 0; round < 3; round++) {
      await using node = await start()
      using pd = new RpcClient(node.pd)
      const { clusterId } = await findRoute(pd)
      const request = TsoRequest.encode(TsoRequest.create({ header: RequestHeader.create({ clusterId }), count: 1 }))
      const { responses } = await pd.exchange(pdMethods.tso, [request])
      const { physical, logical } = responses[0]!.timestamp!
      const timestamp = (BigInt(physical) << 18n) + BigInt(logical)
      expect(timestamp).toBeGreaterThan(lastTimestamp)
      lastTimestamp = timestamp
      const acknowledged = await writeUntilBroken(node, 16, (count) => {
        if (count === 300 * (round + 1)) node.signal('SIGKILL')
      })
      expect(await node.exited).toMatchObject({ code: null, signal: 'SIGKILL' })
      for (const key of acknowledged) keys.add(key)
    }
    await using node = await start()
    await expectAll(node, [...keys])
    await node.stop('SIGTERM')
  })

  it('is immediate on a second signal of either kind', { tags: 'long' }, async () => {
    for (const [second, code] of [
      ['SIGINT', 130],
      ['SIGTERM', 143],
    ] as const) {
      await using node = await start()
      // A request that never finishes delays the graceful shutdown for its grace period, so the second signal arrives
      // first. An idle stream would not.
      const headers = { expect: '100-continue', 'content-length': 1 }
      const unfinished = request(`http://${node.pd}/pd/api/v1/config`, { method: 'POST', headers })
      await once(
        unfinished.on('error', () => {}),
        'continue',
      )
      node.signal('SIGTERM')
      await node.logged('SIGTERM: shutting down')
      expect(await node.stop(second)).toMatchObject({ code, signal: null })
    }
  })
})

describe('the startup banner', () => {
  it('may hit a closed pipe: the node still serves and exits cleanly', { tags: 'long' }, async () => {
    const flags = [...anyPorts, '--data-dir', dataDir, '--log-level', 'debug']
    const { code, stderr } = await NodeProcess.runWithClosedStdout({ command, flags }, 'SIGTERM')
    expect(stderr).toContain('shut down cleanly')
    expect(code).toBe(0)
  })
})

describe('--memory', () => {
  it('is rejected together with --data-dir', async () => {
    expect(await rejection('--memory', '--data-dir', dataDir)).toContain('expected no directory with --memory')
  })

  it('leaves nothing behind', async () => {
    const file = join(directory, 'config.toml')
    await writeFile(file, `[storage]\ndata-dir = ${JSON.stringify(dataDir)}\n`)
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory', '--config', file] })
    using store = new RpcClient(node.store)
    using pd = new RpcClient(node.pd)
    const route = await findRoute(pd)
    await rawPut(store, route, 'k', 'v')
    expect(await rawGet(store, route, 'k')).toBe('v')
    expect(await node.stop('SIGTERM')).toMatchObject({ code: 0 })
    await expect(readFile(join(dataDir, 'STRATAKV'))).rejects.toThrow('ENOENT')
  })

  it('serves process metrics alongside its own', async () => {
    const flags = [...anyPorts, '--memory', '--status-addr', '127.0.0.1:0']
    await using node = await NodeProcess.start({ command, flags })
    const metrics = await (await fetch(node.metricsUrl)).text()
    for (const name of ['process_cpu_user_seconds_total', 'nodejs_eventloop_lag_seconds', 'pd_tso_events']) {
      expect(metrics).toContain(`# TYPE ${name} `)
    }
  })

  it('reports startup errors with a message and an exit code', async () => {
    const failed = await start('--log-level', 'loud').catch((error: unknown) => error)
    expect(failed).toBeInstanceOf(NotReadyError)
    expect((failed as NotReadyError).exit.stderr).toContain('log.level')
  })
})
