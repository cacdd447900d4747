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

function getMergeCandidate(id: number): ApplyDelegate {
  const epoch = { confVer: 1, version: 1 }
  const region: Region = { id, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch, peers: [] }
  const position = { index: 5, term: 5 }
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
  const target = getMergeCandidate(1)
  add(target)
  add(target)
  const applied = loop.waitApplied()
  await calls.finishOldest()
  await applied
  expect(loop.hasUnflushedEntries).toBe(true)
})

it('draining the apply loop for one region finishes while another is written continuously', async () => {
  const { calls, loop, add } = heldLoop()
  const [leaving, busy, idle] = [getMergeCandidate(1), getMergeCandidate(2), getMergeCandidate(3)]
  const write = (target: ApplyDelegate) => {
    add(target)
    loop.flush()
  }
  write(leaving)
  write(busy)
  const drained = watched(loop.drained(leaving))
  const all = watched(loop.drained())
  const ofIdle = watched(loop.drained(idle))
  await settled()
  expect([drained.isDone, all.isDone, ofIdle.isDone]).toEqual([false, false, true])
  write(busy)
  await calls.finishOldest()
  expect([drained.isDone, all.isDone]).toEqual([true, false])
  write(busy)
  await calls.finishOldest()
  expect(all.isDone).toBe(true)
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
  write(1)
  write(2)
  const drained = watched(writer.drained(1))
  const all = watched(writer.drained())
  const ofIdle = watched(writer.drained(3))
  await settled()
  expect([drained.isDone, all.isDone, ofIdle.isDone]).toEqual([false, false, true])
  await calls.finishOldest()
  write(2)
  expect([drained.isDone, all.isDone]).toEqual([true, false])
  await calls.finishOldest()
  expect(all.isDone).toBe(true)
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
  const targets = Array.from({ length: 100 }, (_, index) => getMergeCandidate(index + 1))
  for (const target of targets) add(target)
  expect(checkCount).toBeLessThan(3 * targets.length)

  const drained = loop.drained(targets[50])
  await calls.finishOldest()
  await drained
  expect(targets.filter(({ state }) => state.progress.applied.index > 5)).toEqual([targets[50]])
})
