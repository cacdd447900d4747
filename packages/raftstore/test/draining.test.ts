import type { KvEngine, RaftLogEngine, Region } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import type { ApplyDelegate } from '../src/apply/apply-entry.ts'
import { ApplyLoop } from '../src/store/apply-loop.ts'
import { LogWriter } from '../src/store/log-writer.ts'
import { encodeCommand } from '../src/wire/command-codec.ts'

/** Holds calls until the test completes them. */
class HeldCalls {
  readonly #held: (() => void)[] = []

  hold(): Promise<void> {
    return new Promise((resolve) => this.#held.push(resolve))
  }

  async finishOldest(): Promise<void> {
    this.#held.shift()!()
    await settled()
  }
}

/** Resolves when everything that can run without a new event has run. */
const settled = () => new Promise<void>((resolve) => setImmediate(resolve))

function watched(promise: Promise<void>): { isDone: boolean } {
  const state = { isDone: false }
  void promise.then(() => {
    state.isDone = true
  })
  return state
}

const initialIndex = 5

function newDelegate(id: number): ApplyDelegate {
  const epoch = { confVer: 1, version: 1 }
  const region: Region = { id, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch, peers: [] }
  const position = { index: initialIndex, term: 5 }
  const state = { region, progress: { applied: position, truncated: position }, merging: undefined }
  return { state, isMerged: false, onStaged: () => {}, getProposedCommand: () => undefined, onApplied: () => {} }
}

/** An apply loop whose batches hold one entry each. */
function heldLoop(pacer = { waitMs: 0, charge() {}, onApplied() {} }) {
  const calls = new HeldCalls()
  const engine: KvEngine = Object.assign(createMemoryEngine(), { write: () => calls.hold() })
  const onFailed = (error: Error) => {
    throw error
  }
  const loop = new ApplyLoop(
    {
      clock: simulatedClock(),
      engine,
      pacer,
      confChangeCodec: eraftConfChangeCodec,
      onFailed,
      reserveSplit: () => true,
      getMergeCandidate: () => undefined,
      onDeleted: () => {},
      shouldAckEarly: () => true,
    },
    { maxBatchBytes: 1 },
  )
  const add = (target: ApplyDelegate) => {
    const { epoch } = target.state.region
    const change = { type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(1) } as const
    const data = encodeCommand({ epoch, body: { type: 'write', changes: [change] } })
    const index = target.state.progress.applied.index + 1
    loop.add({
      target,
      isPaced: true,
      entries: [{ type: 'normal', term: 5, index, data, context: new Uint8Array(0) }],
    })
  }
  return { calls, loop, add }
}

it('applied() resolves although starting a full batch stages further entries', async () => {
  const { calls, loop, add } = heldLoop()
  const target = newDelegate(1)
  add(target)
  add(target)
  const applied = loop.waitApplied()
  await calls.finishOldest()
  await applied
  expect(loop.hasUnflushedEntries).toBe(true)
})

it('draining the apply loop for one region finishes while another is written continuously', async () => {
  const { calls, loop, add } = heldLoop()
  const [leaving, busy, idle] = [newDelegate(1), newDelegate(2), newDelegate(3)]
  const write = (target: ApplyDelegate) => {
    add(target)
    loop.flush()
  }
  write(leaving)
  write(busy)
  const drainOfLeaving = watched(loop.drained(leaving))
  const drainOfAll = watched(loop.drained())
  const drainOfIdle = watched(loop.drained(idle))
  await settled()
  expect(drainOfLeaving.isDone).toBe(false)
  expect(drainOfAll.isDone).toBe(false)
  expect(drainOfIdle.isDone).toBe(true)

  write(busy)
  await calls.finishOldest()
  expect(drainOfLeaving.isDone).toBe(true)
  expect(drainOfAll.isDone).toBe(false)

  // A drain waits only for the writes that preceded it.
  write(busy)
  await calls.finishOldest()
  expect(drainOfAll.isDone).toBe(true)
})

it('draining the log writer for one region finishes while another is written continuously', async () => {
  const calls = new HeldCalls()
  const engine = { write: () => calls.hold().then(() => 0) } as Partial<RaftLogEngine> as RaftLogEngine
  const writer = new LogWriter(
    engine,
    { poolSize: 1, clock: simulatedClock() },
    { onWritten: () => {}, onFailed: () => {} },
  )
  const write = (regionId: number) => {
    writer.add([{ type: 'compact', regionId, index: 1 }], () => {})
    writer.flush()
  }
  const [leaving, busy, idle] = [1, 2, 3]
  write(leaving)
  write(busy)
  const drainOfLeaving = watched(writer.drained(leaving))
  const drainOfAll = watched(writer.drained())
  const drainOfIdle = watched(writer.drained(idle))
  await settled()
  expect(drainOfLeaving.isDone).toBe(false)
  expect(drainOfAll.isDone).toBe(false)
  expect(drainOfIdle.isDone).toBe(true)

  await calls.finishOldest()
  write(busy)
  expect(drainOfLeaving.isDone).toBe(true)
  expect(drainOfAll.isDone).toBe(false)

  // A drain waits only for the writes that preceded it.
  await calls.finishOldest()
  expect(drainOfAll.isDone).toBe(true)
})

it('paced regions queue in constant time, and draining one does not release the others', async () => {
  let checkCount = 0
  const { calls, loop, add } = heldLoop({
    get waitMs() {
      checkCount++
      return 100
    },
    charge() {},
    onApplied() {},
  })
  const targets = Array.from({ length: 100 }, (_, index) => newDelegate(index + 1))
  for (const target of targets) add(target)
  expect(checkCount).toBeLessThan(3 * targets.length)

  const drained = loop.drained(targets[50])
  await calls.finishOldest()
  await drained
  expect(targets.filter(({ state }) => state.progress.applied.index > initialIndex)).toEqual([targets[50]])
})
