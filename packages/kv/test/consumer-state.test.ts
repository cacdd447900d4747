import { ClosedError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type ConsumerOptions, ConsumerState } from '../src/consumer-state.ts'
import type { Claimed, Lease, Step } from '../src/consumer-step.ts'

const leaseMs = 8000
const job = (id: string): Lease => ({ key: [100, id], state: { id, attempts: 0, lease: 'own' } })

/** Plays the driver, with a time that moves only in `wait`. Its first claim is in flight. */
class Driver {
  readonly state: ConsumerState
  /** The actions other than transactions, each with its time. */
  readonly log: string[] = []
  /** The transaction in flight. */
  step: Step | undefined
  now = 0

  constructor(options: Partial<ConsumerOptions> = {}) {
    const defaults = { concurrency: 1, visibilityTimeoutMs: leaseMs, timeoutMs: Infinity }
    this.state = new ConsumerState({ ...defaults, ...options })
    this.state.cursor.onWatchStarted(0)
    this.advance()
  }

  get outcomes(): string[] {
    return [...(this.step?.outcomes ?? [])].map(([lease, { type }]) => `${lease.state.id} ${type}`)
  }

  advance(): void {
    for (const action of this.state.advance(this.now)) {
      if (action.type === 'transact') this.step = action.step
      if (action.type === 'start') this.state.onLoaded(action.lease, this.now)
      if (action.type === 'start') this.log.push(`${this.now} start ${action.lease.state.id}`)
      if (action.type === 'abort') this.log.push(`${this.now} abort ${action.reason.name}`)
      if (action.type === 'report') this.log.push(`${this.now} report ${(action.error as Error).name}`)
      if (action.type === 'closed') this.log.push(`${this.now} closed`)
    }
  }

  commit(leases: Lease[] = [], claimed: Partial<Claimed> = {}, renewed = this.step!.renewals): void {
    const all = this.step!.claim && {
      leases,
      next: [500, ''] as const,
      hasMore: false,
      nextDueInMs: undefined,
      ...claimed,
    }
    this.step = undefined
    this.state.onCommitted({ renewed: new Set(renewed), claimed: all }, this.now)
    this.advance()
  }

  fail(claimed: Lease[] = []): void {
    this.step = undefined
    this.state.onTransactionFailed(new Error('full disk'), claimed, this.now)
    this.advance()
  }

  complete(lease: Lease): void {
    this.state.onJobEnded(lease, { type: 'completed' })
    this.advance()
  }

  /** @param respond ends each transaction meanwhile. Default: the database does not respond */
  wait(ms: number, respond?: () => void): void {
    const end = this.now + ms
    for (;;) {
      while (respond && this.step) respond()
      if (this.state.wakeAt > end) break
      this.now = Math.max(this.now, this.state.wakeAt)
      this.advance()
    }
    this.now = end
  }
}

describe('leases', () => {
  it('are renewed for as long as the handler runs', () => {
    const driver = new Driver()
    driver.commit([job('a')])
    driver.wait(100 * leaseMs, () => driver.commit())
    expect(driver.log).toEqual(['0 start a'])
  })

  it('are given up before they end if the database does not respond', () => {
    const driver = new Driver()
    driver.commit([job('a')])
    driver.wait(2 * leaseMs)
    expect(driver.log).toEqual(['0 start a', '7000 abort LeaseLostError', '7000 report LeaseLostError'])

    driver.commit()
    expect(driver.outcomes).toEqual(['a handed-back'])
  })

  it.each([true, false])('get a renewal after a blocked event loop, which succeeds: %s', (isRenewed) => {
    const driver = new Driver()
    const lease = job('a')
    driver.commit([lease])
    driver.now = 10 * leaseMs
    driver.advance()
    expect(driver.step?.renewals).toEqual([lease])

    driver.commit([], {}, isRenewed ? [lease] : [])
    expect(driver.log.includes('80000 abort LeaseLostError')).toBe(!isRenewed)
  })

  it('start no job if they have ended by the time of the response', () => {
    const driver = new Driver()
    driver.wait(leaseMs)
    driver.commit([job('a')])
    expect(driver.log).toEqual(['8000 report LeaseLostError'])
    expect(driver.outcomes).toEqual(['a handed-back'])
  })
})

it('fails an attempt at its timeout, and goes on without a handler that does not stop', () => {
  const driver = new Driver({ timeoutMs: 300 })
  driver.commit([job('a')])
  driver.wait(1299)
  expect(driver.log).toEqual(['0 start a', '300 abort TimeoutError', '300 report TimeoutError'])
  expect(driver.outcomes).toEqual([])

  driver.wait(1)
  expect(driver.outcomes).toEqual(['a failed'])
})

it('keeps outcomes and undetermined claims through a fault of any length, and then claims again', () => {
  const driver = new Driver()
  const lease = job('a')
  driver.commit([lease], { hasMore: true })
  driver.complete(lease)
  driver.fail([job('b')])
  driver.wait(3_600_000, () => driver.fail())

  driver.wait(1000)
  expect(driver.outcomes).toEqual(['a completed', 'b handed-back'])
  expect(driver.step?.claim).toBeUndefined()
  driver.commit()
  expect(driver.step?.claim).toMatchObject({ count: 1, start: [500, ''] })
})

describe('the cursor', () => {
  it('moves back for a job that is committed during a claim', () => {
    const driver = new Driver()
    driver.state.cursor.onJobWritten([100, 'late'], 0, 0)
    driver.commit()
    expect(driver.step?.claim?.start).toEqual([100, 'late'])
  })

  it('polls when the next delay or lease ends', () => {
    const driver = new Driver()
    driver.commit([], { nextDueInMs: 250 })
    expect(driver.state.wakeAt).toBe(250)
  })
})

it('starts no handler after one has blocked, until its outcome is recorded and the other leases are renewed', () => {
  const { state } = new Driver({ concurrency: 2 })
  const [first, second] = [job('first'), job('second')]
  const claimed: Claimed = { leases: [first, second], next: [500, ''], hasMore: false, nextDueInMs: undefined }
  state.onCommitted({ renewed: new Set(), claimed }, 0)
  state.advance(0)
  expect(state.onLoaded(first, 0)).toBe('run')

  const afterBlock = leaseMs / 5
  state.onJobEnded(first, { type: 'completed' })
  expect(state.onLoaded(second, afterBlock)).toBe('wait')
  const outcomes = new Map([[first, { type: 'completed' }]])
  expect(state.advance(afterBlock)).toMatchObject([{ type: 'transact', step: { outcomes, renewals: [second] } }])

  // However slow the commit is, it lets the job start.
  const afterCommit = afterBlock + leaseMs / 2
  state.onCommitted({ renewed: new Set([second]), claimed: undefined }, afterCommit)
  expect(state.advance(afterCommit)).toContainEqual({ type: 'resume' })
  expect(state.onLoaded(second, afterCommit)).toBe('run')
})

describe('close', () => {
  const reason = new ClosedError('consumer')

  it('waits for the shortest of its timeouts, and ignores the result of an aborted handler', () => {
    const driver = new Driver()
    const lease = job('a')
    driver.commit([lease])
    for (const timeoutMs of [900, 500, 700]) driver.state.onClose(timeoutMs, reason, 0)
    driver.wait(600)
    driver.complete(lease)
    expect(driver.outcomes).toEqual(['a handed-back'])

    driver.commit()
    expect(driver.log).toEqual(['0 start a', '500 abort ClosedError', '600 closed'])
  })

  it('stops waiting for a database that does not respond, and still hands a late claim back', () => {
    const driver = new Driver()
    driver.state.onClose(30_000, reason, 0)
    driver.wait(6000)
    driver.commit([job('a')])
    expect(driver.log).toEqual(['5000 closed'])
    expect(driver.outcomes).toEqual(['a handed-back'])

    driver.wait(leaseMs, () => driver.fail())
    expect(driver.state.wakeAt).toBe(Infinity)
  })
})

it.each(['timer', 'payload'])(
  'starts no handler after a block as long as its lease, if the %s comes first',
  (first) => {
    const { state } = new Driver()
    const lease = job('a')
    const claimed: Claimed = { leases: [lease], next: [500, ''], hasMore: false, nextDueInMs: undefined }
    state.onCommitted({ renewed: new Set(), claimed }, 0)
    state.advance(0)

    if (first === 'timer') state.advance(leaseMs)
    expect(state.onLoaded(lease, leaseMs)).toBe('skip')
  },
)
