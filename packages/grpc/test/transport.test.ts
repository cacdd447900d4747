import { streaming, systemClock, systemRandom, type TransportReceiver, unary } from '@stratakv/core'
import { startRpcServer } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { tikvMethods } from '@stratakv/proto'
import { Done } from '@stratakv/proto/raft-serverpb'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { StoreNetwork } from './store-network.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

function listener(): TransportReceiver & { readonly received: string[] } {
  const received: string[] = []
  return {
    received,
    onMessage: (from, message) => received.push(`${from} ${new TextDecoder().decode(message)}`),
    onSnapshot: async () => {},
    onUnreachable: (storeId) => received.push(`unreachable ${storeId}`),
  }
}

let network: StoreNetwork

beforeEach(() => {
  network = new StoreNetwork(systemRandom())
})
afterEach(() => network.close())

describe('the store handshake', () => {
  it('with a store of another cluster is rejected by both sides', async () => {
    const [one, two] = [await network.connect(1), await network.connect(2, { clusterId: 8n })]
    const received = listener()
    one.start(listener())
    two.start(received)
    one.send(2, 5, bytes('x'))
    await network.settle()
    expect(received.received).toEqual([])
    expect(network.errors).toEqual([expect.stringMatching(/1 with 2: cluster ID mismatch.*in cluster 8.*in cluster 7/)])
  })

  it('is rejected when a different store has taken over the address', async () => {
    const [one, two] = [await network.connect(1), await network.connect(2)]
    const received = listener()
    one.start(listener())
    two.start(received)
    network.addresses.set(3, network.addresses.get(2)!)
    one.send(3, 5, bytes('x'))
    await network.settle()
    expect(received.received).toEqual([])
    expect(network.errors).toEqual(['1 with 3: store ID mismatch: expected store 3 at this address, but found store 2'])
  })

  it('is rejected for a duplicate store ID', async () => {
    const [one, other] = [await network.connect(2), await network.connect(2)]
    const two = await network.connect(3)
    one.start(listener())
    other.start(listener())
    two.start(listener())
    network.addresses.set(3, network.addresses.get(2)!)
    one.send(3, 5, bytes('x'))
    await network.settle()
    expect(network.errors[0]).toMatch(/expected store 3 at this address, but found store 2/)
    network.addresses.set(4, network.addresses.get(2)!)
    expect(await one.sendSnapshot(2, 5, bytes('h'), { async *open() {} })).toBe('unreachable')
    await network.settle()
    expect(network.errors.at(-1)).toMatch(/duplicate store ID 2/)
  })

  it('prevents sending to a TiKV store, and reports that store', async () => {
    const clock = systemClock()
    let wasFed = false
    const feed = streaming(tikvMethods.batchRaft, () => {
      wasFed = true
    })
    const tikv = await startRpcServer(
      { clock, methods: [feed], onUnexpectedError: () => {} },
      { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024 * 1024, maxConcurrentStreams: 10 },
    )
    network.addresses.set(9, `127.0.0.1:${tikv.port}`)
    const one = await network.connect(1)
    one.start(listener())
    one.send(9, 5, bytes('x'))
    await network.settle()
    expect(wasFed).toBe(false)
    expect(network.errors[0]).toMatch(/store 9 at 127\.0\.0\.1:\d+ is not a StrataKV store/)
    await tikv.close(0)
  })

  it('rejects messages from a TiKV store with the reason', async () => {
    const one = await network.connect(1)
    const received = listener()
    one.start(received)
    const rpc = grpcRpc({ clock: network.clock, random: systemRandom() })
    const stream = rpc.stream(network.addresses.get(1)!, tikvMethods.raft)
    const ended = new Promise<string | undefined>((resolve) => stream.onEnd((error) => resolve(error?.message)))
    expect(await ended).toMatch(/only accepts Raft messages from other StrataKV stores/)
    expect(received.received).toEqual([])
    await rpc.close()
  })

  it("is followed by messages that are wire-compatible with TiKV's RaftMessage", async () => {
    const one = await network.connect(1)
    one.start(listener())
    const clock = systemClock()
    const got: unknown[] = []
    const tikv = await startRpcServer(
      {
        clock,
        methods: [
          unary({ ...handshakeMethodOf(), kind: 'unary' }, () => bytes('7 9 1')),
          streaming(tikvMethods.batchRaft, (stream) => {
            stream.onMessage((message) => got.push(...message.msgs.map(({ regionId }) => regionId)))
            stream.onHalfClose(() => stream.write(Done.create({})))
          }),
        ],
        onUnexpectedError: () => {},
      },
      { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024 * 1024, maxConcurrentStreams: 10 },
    )
    network.addresses.set(9, `127.0.0.1:${tikv.port}`)
    // RaftMessage { region_id: 5 } and { region_id: 300 }
    one.send(9, 5, Uint8Array.of(0x08, 5))
    one.send(9, 300, Uint8Array.of(0x08, 0xac, 0x02))
    await network.settle()
    expect(got).toEqual([5, 300])
    await tikv.close(0)
  })
})

it('sends many snapshots at once without a listener warning', async () => {
  const [one, two] = [await network.connect(1), await network.connect(2)]
  const count = 12
  const arrived: (() => void)[] = []
  const onSnapshot = () =>
    new Promise<void>((resolve) => {
      if (arrived.push(resolve) === count) for (const release of arrived) release()
    })
  one.start(listener())
  two.start({ ...listener(), onSnapshot })
  using warnings = vi.spyOn(process, 'emitWarning')
  const content = { async *open() {} }
  await Promise.all(Array.from({ length: count }, (_, index) => one.sendSnapshot(2, index, bytes('h'), content)))
  expect([arrived.length, warnings.mock.calls]).toEqual([count, []])
})

it('limits concurrent incoming snapshots, and reports busy to the next sender', async () => {
  const limited = new StoreNetwork(systemRandom(), { maxConcurrentSnapshotReceives: 1 })
  const [one, two, three] = [await limited.connect(1), await limited.connect(2), await limited.connect(3)]
  let [begun, letGo] = [() => {}, () => {}]
  const isBegun = new Promise<void>((resolve) => {
    begun = resolve
  })
  const isLetGo = new Promise<void>((resolve) => {
    letGo = resolve
  })
  one.start(listener())
  two.start(listener())
  three.start({
    ...listener(),
    async onSnapshot() {
      begun()
      await isLetGo
    },
  })
  const content = {
    async *open() {
      yield bytes('chunk')
    },
  }
  const first = one.sendSnapshot(3, 5, bytes('h'), content)
  await isBegun
  expect(await two.sendSnapshot(3, 6, bytes('h'), content)).toBe('busy')
  letGo()
  expect(await first).toBe('accepted')
  expect(await two.sendSnapshot(3, 6, bytes('h'), content)).toBe('accepted')
  await limited.close()
})

function handshakeMethodOf() {
  const opaque = { encode: (value: Uint8Array) => value, decode: (value: Uint8Array) => value }
  return { path: '/stratakv.Stores/Introduce', request: opaque, response: opaque }
}

it('a store that fails, recovers and soon fails again is reported as unreachable both times', async () => {
  const one = await network.connect(1)
  const received = listener()
  one.start(received)
  for (const lossCount of [1, 2]) {
    const two = await network.connect(2)
    two.start(listener())
    one.send(2, 5, bytes('x'))
    await network.settle()
    await network.clock.advance(2000)
    await two.close()
    await network.settle()
    expect(received.received).toEqual(Array(lossCount).fill('unreachable 2'))
    expect(network.errors).toEqual(Array(lossCount).fill('1 with 2: shutting down'))
    await network.clock.advance(2000)
  }
})

it('reports a store that is not listening only on the second attempt, because a new one may be late', async () => {
  const one = await network.connect(1)
  const received = listener()
  one.start(received)
  // Nothing listens on port 1.
  network.addresses.set(2, '127.0.0.1:1')
  for (const errors of [[], [expect.stringMatching(/^1 with 2: cannot connect to 127\.0\.0\.1:1/)]]) {
    one.send(2, 5, bytes('x'))
    await network.settle()
    expect(network.errors).toEqual(errors)
    await network.clock.advance(1000)
  }
  expect(received.received).toEqual(['unreachable 2'])
})

it('the Raft transport reaches a store whose address PD did not know at first', async () => {
  const [one, two] = [await network.connect(1), listener()]
  const reports = listener()
  one.start(reports)
  for (let attempt = 0; attempt < 3; attempt++) {
    one.send(2, 5, bytes('lost'))
    await network.clock.advance(5000)
  }
  expect(reports.received).toContain('unreachable 2')
  const late = await network.connect(2)
  await new Promise((resolve) => {
    late.start({ ...two, onMessage: resolve })
    one.send(2, 5, bytes('x'))
  })
})

it('a snapshot transfer that makes no progress is aborted', async () => {
  const [one, two] = [await network.connect(1), await network.connect(2)]
  one.start(listener())
  let release = () => {}
  const begun = new Promise<void>((resolve) => {
    two.start({
      ...listener(),
      onSnapshot: () =>
        new Promise<void>((done) => {
          release = done
          resolve()
        }),
    })
  })
  let outcome: string | undefined
  const content = {
    async *open() {
      yield bytes('chunk')
    },
  }
  void one.sendSnapshot(2, 5, bytes('header'), content).then((result) => {
    outcome = result
  })
  await begun
  // Small steps let the connection respond to keepalive pings, so only the snapshot is stuck.
  const pass = async (seconds: number) => {
    for (let step = 0; step < seconds * 4; step++) {
      await network.clock.advance(250)
      await new Promise(setImmediate)
    }
    return outcome
  }
  const outcomes = [await pass(590), await pass(20)]
  release()
  expect(outcomes).toEqual([undefined, 'unreachable'])
})
