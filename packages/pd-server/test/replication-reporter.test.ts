import { silentLogger } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ReplicationMessages, ReplicationReporter } from '../src/replication-reporter.ts'
import type { ReplicationProgress } from '../src/schedule/replication.ts'

const complete: ReplicationProgress = { regionCount: 4, replicatedCount: 4, voterCount: 3, draining: [] }

describe('replication progress messages', () => {
  it('are empty while all regions are fully replicated', () => {
    const progressMessages = new ReplicationMessages()
    expect(progressMessages.next({ ...complete, regionCount: 0, replicatedCount: 0 })).toEqual([])
    expect(progressMessages.next(complete)).toEqual([])
  })

  it('report each step of replicating to a new store, and the completion', () => {
    const progressMessages = new ReplicationMessages()
    expect(progressMessages.next({ ...complete, replicatedCount: 1 })).toEqual([
      'replication in progress: 1 of 4 regions have 3 replicas',
    ])
    expect(progressMessages.next({ ...complete, replicatedCount: 1 })).toEqual([])
    expect(progressMessages.next({ ...complete, replicatedCount: 3 })).toEqual([
      'replication in progress: 3 of 4 regions have 3 replicas',
    ])
    expect(progressMessages.next(complete)).toEqual(['all 4 regions have 3 replicas'])
    expect(progressMessages.next(complete)).toEqual([])
  })

  it('report the progress of store removal', () => {
    const progressMessages = new ReplicationMessages()
    const leaving = (replicaCount: number) => ({ ...complete, draining: [{ storeId: 7, replicaCount }] })
    expect(progressMessages.next(leaving(2))).toEqual(['removing store 7, remaining replicas: 2'])
    expect(progressMessages.next(leaving(2))).toEqual([])
    expect(progressMessages.next(leaving(1))).toEqual(['removing store 7, remaining replicas: 1'])
    expect(progressMessages.next(complete)).toEqual([
      'store 7 is no longer being removed: the removal has finished or was canceled',
    ])
  })

  it('are logged until PD is closed', async () => {
    const clock = simulatedClock()
    const logged: string[] = []
    let progress = complete
    const logger = { ...silentLogger(), info: (text: string) => logged.push(text) }
    const reporter = new ReplicationReporter({ placementDriver: { replication: () => progress }, clock, logger })
    progress = { ...complete, replicatedCount: 2 }
    await clock.advance(10_000)
    progress = complete
    await clock.advance(10_000)
    expect(logged).toEqual(['replication in progress: 2 of 4 regions have 3 replicas', 'all 4 regions have 3 replicas'])
    reporter.close()
    clock.assertIdle()
  })
})
