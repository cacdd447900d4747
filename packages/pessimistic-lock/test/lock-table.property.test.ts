// @module-tag slow
import { keyInRange, type LockRemoval, NotLeaderError, noMemoryLocks, type Region, RegionError } from '@stratakv/core'
import { createLock, decodeLock, encodeLock } from '@stratakv/mvcc'
import { flushPromises } from '@stratakv/testkit'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { lockOf, openLockedRegions, text } from './support/locked-regions.ts'

const keyNames = ['b', 'd', 'f', 'h']
const boundaries = ['c', 'e', 'g']
const regionChanges = ['transfer', 'aborted transfer', 'merge', 'aborted merge', 'lose', 'win', 'win'] as const

/** Counts of {@link pause}: how long a command works on its snapshot, or what time passes between two steps. */
interface Command {
  readonly type: 'lock' | 'unlock'
  readonly key: string
  readonly pauseCount: number
}

interface Pause {
  readonly type: 'pause'
  readonly pauseCount: number
}

type RegionStep =
  | { readonly type: 'split'; readonly boundary: string }
  | { readonly type: (typeof regionChanges)[number]; readonly regionAt: number }

const pauseCount = fc.integer({ min: 0, max: 12 })
const key = fc.constantFrom(...keyNames)
const steps = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ type: fc.constantFrom('lock', 'unlock'), key, pauseCount }) },
    { weight: 5, arbitrary: fc.record({ type: fc.constant('pause'), pauseCount }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('split'), boundary: fc.constantFrom(...boundaries) }) },
    { weight: 4, arbitrary: fc.record({ type: fc.constantFrom(...regionChanges), regionAt: fc.nat({ max: 3 }) }) },
  ),
  { maxLength: 60, size: 'max' },
)

/** Yields for `count` steps or, if the count is above ten, until everything else is waiting. */
async function pause(count: number): Promise<void> {
  if (count > 10) await flushPromises()
  else for (let step = 0; step < count; step++) await undefined
}

/** What the commands know of a key: the transaction that has locked it, if any. */
interface Known {
  startTs: bigint | undefined
  /** The lock may be gone, because its store had no time to write it, or because a removal was rejected. */
  mayBeLost: boolean
}

class History {
  readonly #store = openLockedRegions()
  readonly #known = new Map<string, Known>(keyNames.map((key) => [key, { startTs: undefined, mayBeLost: false }]))
  /** Only one command at a time holds a key. */
  readonly #latches = new Map<string, Promise<void>>()
  readonly #running: Promise<unknown>[] = []
  #nextId = 100

  async run(all: readonly (Command | Pause | RegionStep)[]): Promise<void> {
    for (const step of all) {
      if (step.type === 'pause') await pause(step.pauseCount)
      else if ('key' in step) this.#begin(step.key, step.type, step.pauseCount)
      // Some steps are impossible in the current state. They fail, and change nothing.
      else this.#running.push(this.#changeRegions(step).catch(() => {}))
    }
    for (const key of keyNames) this.#begin(key, 'read', 0)
    await Promise.all(this.#running)
    for (const key of keyNames) this.#begin(key, 'read', 0)
    await Promise.all(this.#running)
  }

  async #changeRegions(step: RegionStep): Promise<void> {
    const { regions } = this.#store
    if (step.type === 'split') {
      const [regionId, peerId] = [this.#nextId++, this.#nextId++]
      return regions.split(this.#regionOf(step.boundary).id, text(step.boundary), { regionId, peerIds: [peerId] })
    }
    const region = regions.regions[step.regionAt % regions.regions.length]!
    const neighbour = regions.regions.find(({ startKey }) => startKey.length > 0 && startKey[0] === region.endKey[0])
    if (step.type === 'transfer') return regions.transferAway(region.id)
    if (step.type === 'aborted transfer') return regions.failTransfer(region.id)
    if (step.type === 'aborted merge') return regions.failMerge(region.id)
    if (step.type === 'merge' && neighbour !== undefined) return regions.merge(region.id, neighbour.id)
    if (step.type === 'win') return regions.winLeadership(region.id)
    if (step.type !== 'lose') return
    await regions.loseLeadership(region.id)
    for (const known of this.#known.values()) known.mayBeLost = true
  }

  #regionOf(key: string): Region {
    return this.#store.regions.regions.find(({ startKey, endKey }) => keyInRange(text(key), startKey, endKey))!
  }

  #begin(key: string, type: 'lock' | 'unlock' | 'read', pauseCount: number): void {
    const done = (this.#latches.get(key) ?? Promise.resolve()).then(async () => {
      try {
        await this.#command(key, type, pauseCount)
      } catch (error) {
        // A client would look up the region again.
        if (!(error instanceof RegionError)) throw error
      }
    })
    this.#latches.set(key, done)
    this.#running.push(done)
  }

  /** Does what the commands of a store do: takes a snapshot, reads the in-memory lock and on disk, and changes it. */
  async #command(name: string, type: 'lock' | 'unlock' | 'read', pauseCount: number): Promise<void> {
    const { regions, table } = this.#store
    const [key, known, { id: regionId, epoch }] = [text(name), this.#known.get(name)!, this.#regionOf(name)]
    const isHere = this.#isLedHere(regionId)
    const kv = isHere ? regions : regions.otherStore
    const snapshot = await kv.snapshot({ regionId, epoch })
    const locks = isHere ? table.forRegion(snapshot.region, snapshot.term) : noMemoryLocks()
    const record = await snapshot.get('lock', key)
    snapshot.release()
    await pause(pauseCount)
    const startTs = locks.get(key)?.startTs ?? (record && decodeLock(record).startTs)
    if (startTs !== undefined || !known.mayBeLost) expect(startTs, `holder of ${name}`).toBe(known.startTs)
    known.startTs = startTs
    if (type === 'read' || (type === 'lock') === (startTs !== undefined)) return

    const lock = lockOf(BigInt(this.#nextId++))
    if (type === 'lock' && locks.acquire([{ key, lock }]) === 'acquired') {
      Object.assign(known, { startTs: lock.startTs, mayBeLost: false })
      return
    }
    const removal: LockRemoval | undefined = locks.beginRemoval([key])
    const value = encodeLock(createLock({ ...lock, kind: 'pessimistic' }))
    try {
      const change = type === 'lock' ? { type: 'put' as const, value } : { type: 'delete' as const }
      await kv.write({ regionId, epoch, term: snapshot.term }, [{ ...change, cf: 'lock', key }])
    } catch (error) {
      removal?.undo()
      known.mayBeLost = true
      throw error
    }
    removal?.finish()
    Object.assign(known, { startTs: type === 'lock' ? lock.startTs : undefined, mayBeLost: false })
  }

  #isLedHere(regionId: number): boolean {
    try {
      this.#store.regions.snapshot({ regionId }).release()
      return true
    } catch (error) {
      if (error instanceof NotLeaderError) return false
      throw error
    }
  }
}

it('neither loses nor resurrects a lock, whatever happens to the regions meanwhile', async () => {
  await fc.assert(
    fc.property(steps, (all) => new History().run(all)),
    { numRuns: 500 },
  )
})
