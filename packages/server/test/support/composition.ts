import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, systemClock } from '@stratakv/core'
import { StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { expect } from 'vitest'
import { anyPorts } from './test-node.ts'

export const inMemory = { ...anyPorts, 'storage.engine': 'memory' } as const

/** Short intervals, so that a region gets its replicas quickly. */
export const fastReplication = {
  'raftstore.raft-base-tick-interval': 50,
  'raftstore.pd-heartbeat-tick-interval': 1000,
  'raftstore.pd-store-heartbeat-tick-interval': 1000,
} as const

export const text = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes)

export async function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'stratakv-composition-'))
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true }) }
}

/** Listens at a loopback address, by default at a free port, and closes it again. @throws if the port is in use */
export async function freeAddress(address = '127.0.0.1:0'): Promise<string> {
  const server = createServer()
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(Number(address.split(':')[1]), '127.0.0.1', resolve)
  })
  const { port } = server.address() as { port: number }
  await new Promise((resolve) => server.close(resolve))
  return `127.0.0.1:${port}`
}

/** Returns a proxy that adds the name of each called method to `calls`. */
export function recording<T extends object>(target: T, calls: Set<PropertyKey>): T {
  return new Proxy(target, {
    apply(_, receiver, args) {
      calls.add('call')
      return Reflect.apply(target as () => unknown, receiver, args)
    },
    get(_, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => {
        calls.add(name)
        return member.apply(target, args)
      }
    },
  })
}

/** The system clock, with the timers that have neither fired nor been cancelled. */
function trackingClock(): { clock: Clock; pending: Set<Error> } {
  const system = systemClock()
  const pending = new Set<Error>()
  const after: Clock['after'] = (delayMs, callback) => {
    const origin = new Error(`a timer of ${delayMs} ms`)
    pending.add(origin)
    const timer = system.after(delayMs, () => {
      pending.delete(origin)
      callback()
    })
    return {
      cancel() {
        pending.delete(origin)
        timer.cancel()
      },
    }
  }
  return { clock: { now: () => system.now(), unixMs: () => system.unixMs(), after }, pending }
}

const listenerCount = () => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPServerWrap').length

/** Returns the error with which `open` fails, after checking that it has left no timer and no listener behind. */
export async function failedOpen(options: StorageNodeOptions): Promise<Error> {
  const { clock, pending } = trackingClock()
  const listenersBefore = listenerCount()
  const outcome = await StorageNode.open({ ...options, parts: { clock: () => clock, ...options.parts } }).then(
    (node) => node.close(),
    (error: Error) => error,
  )
  if (outcome === undefined) throw new Error('the node has opened')
  expect([...pending].map(({ stack }) => stack)).toEqual([])
  await expect.poll(listenerCount).toBeLessThanOrEqual(listenersBefore)
  return outcome
}

/**
 * Like `failedOpen`, in a directory that was created with the options `created`. It also checks that the directory
 * opens with these options again, and still has its data.
 */
export async function failedRestart(options: StorageNodeOptions, created: StorageNodeOptions = {}): Promise<Error> {
  await using directory = await temporaryDirectory()
  const dataDir = directory.path
  {
    await using node = await StorageNode.open({ ...created, dataDir })
    await node.raw.put('key', 'kept')
  }
  const error = await failedOpen({ ...options, dataDir })
  await using node = await StorageNode.open({ ...created, dataDir })
  expect(text(await node.raw.get('key'))).toBe('kept')
  return error
}

/** Matches a CompositionError that blames `component`. */
export function blames(component: string, reason: string): Error {
  return expect.objectContaining({ code: 'SERVER_COMPOSITION', component, message: expect.stringContaining(reason) })
}

/** Resolves when the node's store has a voter of its first region. */
export function becomesVoter({ store }: StorageNode): Promise<void> {
  const role = () => store.regions[0]?.peers.find(({ storeId }) => storeId === store.storeId)?.role
  return expect.poll(role).toBe('voter')
}
