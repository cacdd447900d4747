import { AsyncLocalStorage } from 'node:async_hooks'
import { readFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { compileFunction, runInNewContext } from 'node:vm'
import { MixedDataError, type TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { type HttpTransport, PdHttpClient } from '@stratakv/client/pd-http'
import type { CustomCommand } from '@stratakv/core'
import type * as core from '@stratakv/core/internal'
import { type Module, StorageNode } from '@stratakv/server'
import { transformSync } from 'esbuild'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { defaultModules } from '../src/modules/default-modules.ts'
import { inMemory, text } from './support/composition.ts'
import { openEmbedded, temporaryDirectory } from './support/embedded.ts'
import { anyPorts } from './support/test-node.ts'

setFlagsFromString('--expose-gc')
const gc: () => void = runInNewContext('gc')

const storage = new AsyncLocalStorage<{ readonly name: string }>()
afterAll(() => storage.disable())

/** Runs functions as the requests of an application, and tells which of their contexts are still reachable. */
class Requests {
  readonly #contexts: WeakRef<{ readonly name: string }>[] = []

  async run<T>(name: string, work: () => T): Promise<Awaited<T>> {
    const context = { name }
    this.#contexts.push(new WeakRef(context))
    return await storage.run(context, work)
  }

  async retained(): Promise<string[]> {
    // The target of a WeakRef stays alive until the end of the task that has used it.
    await setImmediate()
    gc()
    return this.#contexts.flatMap((context) => context.deref()?.name ?? [])
  }
}

const identity = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes }
const echo: CustomCommand<Uint8Array, Uint8Array> = { name: 'echo', input: identity, output: identity }
const echoModule: Module = { name: 'echo', setup: (node) => node.command(echo, (input) => input) }
const modules = [...defaultModules(), echoModule]

async function callEverything(requests: Requests, client: Pick<TikvClient, keyof StorageNode & keyof TikvClient>) {
  await requests.run('raw put', () => client.raw.put('a', '1'))
  await requests.run('raw scan', () => client.raw.scan({}).next())
  await requests.run('raw deleteRange', () => client.raw.deleteRange({ prefix: 'a' }))
  const snapshot = await requests.run('snapshot', () => client.snapshot())
  await requests.run('txn', () => client.txn((txn) => txn.put('b', '1')))
  await requests.run('pessimistic txn', () => client.txn((txn) => txn.lock(['b']), { mode: 'pessimistic' }))
  await requests.run('get', () => snapshot.get('b'))
  await requests.run('scan', () => snapshot.scan().next())
  await requests.run('import', () => client.import([{ key: 'c', value: '1' }]))
  await requests.run('call', () => client.call(echo, 'd', Uint8Array.of(1)))
  await requests.run('changes', async () => {
    const retention = { name: 'test', ttlSeconds: 60 }
    for await (const _ of client.changes({ kind: 'txn', from: snapshot.timestamp, retention })) break
  })
}

describe("background work keeps no request's context alive", () => {
  it('in a node', async () => {
    const requests = new Requests()
    const options = { dataDir: temporaryDirectory(), config: anyPorts, modules }
    await using node = await requests.run('open', () => StorageNode.open(options))
    await requests.run('serve', () => node.serve())
    await requests.run('changeConfig', () => node.changeConfig({ 'pessimistic-txn.wait-for-lock-timeout': '2s' }))
    await callEverything(requests, node)
    expect(await requests.retained()).toEqual([])
  })

  it('in a gRPC client', async () => {
    const requests = new Requests()
    await using node = await StorageNode.open({ config: inMemory, modules })
    const { pd } = await node.serve()
    await using client = await requests.run('connect', () => connect({ pd: [pd], keyspace: 'DEFAULT' }))
    await callEverything(requests, client)
    expect(await requests.retained()).toEqual([])
  })

  it('in an embedded database', async () => {
    const requests = new Requests()
    const { put, get } = await openEmbedded(temporaryDirectory())
    await requests.run('put', () => put(1))
    await requests.run('get', get)
    expect(await requests.retained()).toEqual([])
  })

  it('if core is loaded during a request', async () => {
    // Tests share their modules, so this evaluates a copy, as `require` would.
    const source = readFileSync(new URL('../../core/src/async-context.ts', import.meta.url), 'utf8')
    const { code } = transformSync(source, { loader: 'ts', format: 'cjs' })
    const module = { exports: {} as typeof core }
    const requests = new Requests()
    await requests.run('load', () => compileFunction(code, ['module'])(module))
    expect(await requests.retained()).toEqual([])
    expect(module.exports.inBackground(() => storage.getStore())).toBeUndefined()
  })

  it('in the timer that keeps the process alive', async () => {
    // Another test may have created the timer of the shared module.
    const { embeddedClock }: typeof core = await import(
      new URL('../../core/src/system-clock.ts?copy', import.meta.url).href
    )
    const requests = new Requests()
    onTestFinished(await requests.run('keepAlive', () => embeddedClock().keepAlive()))
    expect(await requests.retained()).toEqual([])
  })
})

it("runs each attempt of a transaction, and an import's callback, in the context of its call", async () => {
  await using node = await StorageNode.open({ config: inMemory })
  await using client = await connect({ pd: [(await node.serve()).pd], keyspace: 'DEFAULT' })
  let attemptCount = 0
  const request = async (name: string) => {
    const checkContext = () => expect(storage.getStore()).toEqual({ name })
    await client.txn((txn) => {
      attemptCount++
      checkContext()
      txn.put('contended', name)
    })
    await client.import([{ key: name, value: '1' }], { onProgress: checkContext })
  }
  await Promise.all(['a', 'b', 'c'].map((name) => storage.run({ name }, request, name)))
  expect(attemptCount, 'conflicts have caused retries').toBeGreaterThan(3)
})

describe('a later change does not affect', () => {
  it('the input of a custom command', async () => {
    await using node = await StorageNode.open({ config: inMemory, modules })
    const input = Uint8Array.of(1)
    const output = node.call(echo, 'key', input)
    input[0] = 2
    expect([...(await output)]).toEqual([1])
  })

  it('the options of a raw write', async () => {
    await using node = await StorageNode.open({ config: inMemory, defaultApiVersion: 1 })
    await node.txn((txn) => txn.put('key', 'value'))
    const options = { allowAll: true, protectTxnData: true }
    const deletion = node.raw.deleteRange({}, options)
    options.protectTxnData = false
    await expect(deletion).rejects.toThrow(MixedDataError)
  })

  it('the nested options of connect', async () => {
    await using node = await StorageNode.open({ config: inMemory, defaultApiVersion: 1 })
    await node.raw.put('key', 'value')
    const raw = { columnFamily: 'default' }
    const connecting = connect({ pd: [(await node.serve()).pd], raw })
    raw.columnFamily = 'lock'
    await using client = await connecting
    expect(text(await client.raw.get('key'))).toBe('value')
  })

  it('the body of a request to the HTTP API of PD', async () => {
    const send = vi.fn<HttpTransport>(async () => ({ status: 200, text: '' }))
    const body = { count: 1 }
    const change = new PdHttpClient({ endpoints: ['pd:1'] }, send).change('POST', '/config', body)
    body.count = 2
    await change
    expect(send.mock.lastCall?.[0].body).toEqual({ count: 1 })
  })
})
