import { noTelemetry } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import {
  createDeadlockDetector,
  createWaiterManager,
  type Deadlock,
  type DeadlockClient,
  type DeadlockDetector,
  type DeadlockRequest,
  type DeadlockServer,
  type DeadlockStreamListener,
  inProcessDeadlockClient,
} from '@stratakv/pessimistic-lock'
import { flushPromises, LocalRegions, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { edgeOf, openDetector, openLeader } from './support/detectors.ts'
import { text, wholeRegion } from './support/locked-regions.ts'

/** The detector leader forgets an edge after this time. A wait that goes on registers its edge again twice as often. */
const edgeTtlMs = 1000

/** A connection whose other end is the test. */
function scriptedLink() {
  const sent: string[] = []
  const script = { isFound: true, isBroken: false, connectCount: 0, wait: undefined as Promise<void> | undefined }
  let listener: DeadlockStreamListener | undefined
  const nameOf = (request: DeadlockRequest) =>
    request.type === 'clean-up' ? `clean-up ${request.startTs}` : `${request.type} ${request.edge.startTs}`
  const link: DeadlockClient = {
    async connect(next) {
      script.connectCount++
      await script.wait
      listener = next
      if (!script.isFound) return undefined
      return {
        send(request) {
          if (!script.isBroken) sent.push(nameOf(request))
          return !script.isBroken
        },
        close: () => void sent.push('close'),
      }
    },
  }
  return { link, script, sent, listener: () => listener! }
}

describe('the deadlock detector', () => {
  it('detects a deadlock across two stores and notifies the one whose wait closed the cycle', async () => {
    const clock = simulatedClock()
    const stores: DeadlockServer[] = []
    const link = inProcessDeadlockClient(stores)
    const [first, second] = [openDetector(clock, link).detector, openDetector(clock, link).detector]
    stores.push(first, second)
    first.observer.onBecomeLeader?.(wholeRegion, 6, true)
    const waitsOf = (detector: typeof first) => createWaiterManager({ clock, detector, telemetry: noTelemetry() })
    const deadline = 900
    const common = { deadline, isFirstLock: false, tag: text('') }

    const waiting = waitsOf(first).wait({ ...common, startTs: 20n, key: text('a'), lockTs: 10n })
    const end = await waitsOf(second).wait({ ...common, startTs: 10n, key: text('b'), lockTs: 20n })
    expect(end).toMatchObject({ type: 'deadlock', chain: [{ startTs: 20n }, { startTs: 10n, key: text('b') }] })

    await clock.advance(deadline)
    expect(await waiting).toEqual({ type: 'timeout' })
    expect(first.edges).toEqual([])
  })

  it('runs on the leader of the first region, also after a split and a merge', async () => {
    const regions = new LocalRegions({ engine: createMemoryEngine(), storeId: 1, regions: [wholeRegion] })
    const { detector, values } = openDetector(simulatedClock())
    expect(detector.isLeader).toBe(false)
    regions.observe(detector.observer)
    expect(detector.isLeader).toBe(true)

    // The new region takes the first keys.
    const [left, right] = [5, wholeRegion.id]
    await regions.split(right, text('m'), { regionId: left, peerIds: [6] })
    expect(detector.isLeader, 'leading both regions').toBe(true)
    await regions.transferAway(right)
    expect(detector.isLeader, 'leading the left region').toBe(true)
    await regions.transferAway(left)
    expect(detector.isLeader, 'leading neither region').toBe(false)
    expect(values.tikv_lock_manager_detector_leader_heartbeat).toBe(0)
    await regions.winLeadership(right)
    expect(detector.isLeader, 'leading the right region').toBe(false)

    await regions.winLeadership(left)
    await regions.merge(left, right)
    expect(detector.isLeader, 'leading the merged region').toBe(true)
    expect(values.tikv_lock_manager_detector_leader_heartbeat).toBe(1)
  })

  it('clears all waits when it loses its role', () => {
    const detector = openLeader(simulatedClock())
    detector.detect(edgeOf(2n, 1n))
    detector.observer.onLoseLeadership?.(wholeRegion)
    detector.observer.onBecomeLeader?.(wholeRegion, 8, false)
    expect(detector.edges).toEqual([])
  })

  it('serves requests from other stores', () => {
    const detector = openLeader(simulatedClock())
    const found: Deadlock[] = []
    detector.listen((deadlock) => found.push(deadlock))
    detector.serve({ type: 'detect', edge: edgeOf(2n, 1n) })
    expect(detector.serve({ type: 'detect', edge: edgeOf(1n, 2n) })?.chain).toEqual([edgeOf(2n, 1n), edgeOf(1n, 2n)])
    detector.serve({ type: 'clean-up-wait-for', edge: edgeOf(2n, 1n) })
    detector.serve({ type: 'detect', edge: edgeOf(3n, 1n) })
    detector.serve({ type: 'clean-up', startTs: 3n })
    expect(detector.edges).toEqual([])
    // Only the other store is notified.
    expect(found).toEqual([])
  })

  it('expires an edge that is not registered again', async () => {
    const clock = simulatedClock()
    const detector = openLeader(clock)
    detector.detect(edgeOf(2n, 1n))
    await clock.advance(edgeTtlMs)
    expect(detector.serve({ type: 'detect', edge: edgeOf(1n, 2n) }), 'deadlock with the expired edge').toBe(undefined)
  })
})

describe('a store that sends its waits to the detector leader', () => {
  it('keeps them in order while it looks up the leader', async () => {
    const { link, script, sent } = scriptedLink()
    const { detector } = openDetector(simulatedClock(), link)
    let finishLookup = () => {}
    script.wait = new Promise((resolve) => {
      finishLookup = resolve
    })
    detector.detect(edgeOf(1n, 9n))
    detector.cleanUpWaitFor(edgeOf(1n, 9n))
    detector.detect(edgeOf(2n, 9n))
    await flushPromises()
    expect(sent).toEqual([])
    finishLookup()
    await flushPromises()
    detector.detect(edgeOf(3n, 9n))
    expect(sent).toEqual(['detect 1', 'clean-up-wait-for 1', 'detect 2', 'detect 3'])
    expect(script.connectCount).toBe(1)
  })

  it('reconnects once when the stream fails, and then drops the request', async () => {
    const { link, script, sent } = scriptedLink()
    const { detector, values } = openDetector(simulatedClock(), link)
    detector.detect(edgeOf(1n, 9n))
    await flushPromises()
    script.isBroken = true
    detector.detect(edgeOf(2n, 9n))
    await flushPromises()
    expect(script.connectCount).toBe(2)
    expect(values['tikv_lock_manager_error_counter dropped']).toBe(1)
    script.isBroken = false
    detector.detect(edgeOf(3n, 9n))
    await flushPromises()
    expect(sent).toEqual(['detect 1', 'detect 3'])
  })

  it('opens a new stream when the other store has ended it', async () => {
    const { link, script, sent, listener } = scriptedLink()
    const { detector } = openDetector(simulatedClock(), link)
    detector.detect(edgeOf(1n, 9n))
    await flushPromises()
    listener().onEnd()
    detector.detect(edgeOf(2n, 9n))
    await flushPromises()
    expect(script.connectCount).toBe(2)
    expect(sent).toEqual(['detect 1', 'detect 2'])
  })

  it('drops requests while the first region has no leader', async () => {
    const { link, script, sent } = scriptedLink()
    const { detector, values } = openDetector(simulatedClock(), link)
    script.isFound = false
    detector.detect(edgeOf(1n, 9n))
    detector.detect(edgeOf(2n, 9n))
    await flushPromises()
    expect(values['tikv_lock_manager_error_counter leader_not_found']).toBe(1)
    expect(values['tikv_lock_manager_error_counter dropped']).toBe(2)
    script.isFound = true
    detector.detect(edgeOf(3n, 9n))
    await flushPromises()
    expect(sent).toEqual(['detect 3'])
  })

  it('closes the stream when it becomes the leader, even one that is still opening', async () => {
    const { link, sent } = scriptedLink()
    const { detector } = openDetector(simulatedClock(), link)
    detector.detect(edgeOf(1n, 9n))
    detector.observer.onBecomeLeader?.(wholeRegion, 8, false)
    await flushPromises()
    expect(sent).toEqual(['close'])
    detector.detect(edgeOf(2n, 9n))
    expect(detector.edges).toEqual([edgeOf(2n, 9n)])
  })
})

describe('deadlock detection stays on', () => {
  const longWaitMs = 30.25 * edgeTtlMs

  /** Two connected stores. `waitOn(detector)(a, b)` makes transaction `a` wait for `b`, and adds the outcome to `ends`. */
  function open() {
    const deps = { clock: simulatedClock(), telemetry: noTelemetry() }
    const ends: string[] = []
    const waitOn = (detector: DeadlockDetector) => {
      const waits = createWaiterManager({ ...deps, detector }, { waitTimeoutMs: 60_000 })
      const rest = { deadline: Number.POSITIVE_INFINITY, isFirstLock: false, tag: text('') }
      return (startTs: bigint, lockTs: bigint) =>
        void waits.wait({ ...rest, startTs, lockTs, key: text(`${lockTs}`) }).then(({ type }) => ends.push(type))
    }
    const stores: DeadlockDetector[] = []
    for (const _ of [1, 2]) stores.push(createDeadlockDetector({ ...deps, client: inProcessDeadlockClient(stores) }))
    return { ...deps, deps, ends, waitOn, stores }
  }

  it.each([{}, { client: inProcessDeadlockClient([]) }])(
    'in a long wait on a store without a leader',
    async (client) => {
      const { clock, deps, ends, waitOn } = open()
      const wait = waitOn(createDeadlockDetector({ ...deps, ...client }))
      wait(1n, 2n)
      await clock.advance(longWaitMs)
      wait(2n, 1n)
      await flushPromises()
      expect(ends).toEqual(['deadlock'])
    },
  )

  it('in a long wait across stores of which none reports leadership', async () => {
    const { clock, ends, waitOn, stores } = open()
    waitOn(stores[1]!)(1n, 2n)
    await clock.advance(longWaitMs)
    waitOn(stores[0]!)(2n, 1n)
    await flushPromises()
    expect(ends).toEqual(['deadlock'])
  })

  it('when the leader changes between two waits', async () => {
    const { clock, ends, waitOn, stores } = open()
    stores[0]!.observer.onBecomeLeader!(wholeRegion, 6, true)
    waitOn(stores[0]!)(1n, 2n)
    stores[0]!.observer.onLoseLeadership!(wholeRegion)
    stores[1]!.observer.onBecomeLeader!(wholeRegion, 7, false)
    waitOn(stores[1]!)(2n, 1n)
    await clock.advance(2000)
    expect(ends).toEqual(['deadlock'])
  })

  it('because a detector refuses a second listener, and a deadlock without one', () => {
    const { deps, waitOn } = open()
    const detector = createDeadlockDetector(deps)
    detector.detect(edgeOf(1n, 2n))
    expect(() => detector.detect(edgeOf(2n, 1n))).toThrow('listen was not called')
    waitOn(detector)
    expect(() => waitOn(detector)).toThrow('already has a listener')
  })
})
