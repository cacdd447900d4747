import type { ReplicationProgress } from '@stratakv/pd-scheduler'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { silentLogger } from '../src/log/logger.ts'
import { ReplicationNews, ReplicationReporter } from '../src/replication-news.ts'

const whole: ReplicationProgress = { regionCount: 4, wholeCount: 4, voterCount: 3, draining: [] }

describe('replication progress messages', () => {
  it('are empty while all regions are fully replicated', () => {
    const news = new ReplicationNews()
    expect(news.next({ ...whole, regionCount: 0, wholeCount: 0 })).toEqual([])
    expect(news.next(whole)).toEqual([])
  })

  it('report each step of replicating to a new store, and the completion', () => {
    const news = new ReplicationNews()
    expect(news.next({ ...whole, wholeCount: 1 })).toEqual(['replication in progress: 1 of 4 regions have 3'])
    expect(news.next({ ...whole, wholeCount: 1 })).toEqual([])
    expect(news.next({ ...whole, wholeCount: 3 })).toEqual(['replication in progress: 3 of 4 regions have 3'])
    expect(news.next(whole)).toEqual(['all 4 regions have 3 replicas'])
    expect(news.next(whole)).toEqual([])
  })

  it('report the progress of store removal', () => {
    const news = new ReplicationNews()
    const leaving = (replicaCount: number) => ({ ...whole, draining: [{ storeId: 7, replicaCount }] })
    expect(news.next(leaving(2))).toEqual(['removing store 7, remaining replicas: 2'])
    expect(news.next(leaving(2))).toEqual([])
    expect(news.next(leaving(1))).toEqual(['removing store 7, remaining replicas: 1'])
    expect(news.next(whole)).toEqual(['store 7 is no longer being removed: the removal has finished or was canceled'])
  })

  it('are logged until PD is closed', async () => {
    const clock = simulatedClock()
    const said: string[] = []
    let progress = whole
    const logger = { ...silentLogger(), info: (text: string) => said.push(text) }
    const reporter = new ReplicationReporter({ placementDriver: { replication: () => progress }, clock, logger })
    progress = { ...whole, wholeCount: 2 }
    await clock.advance(10_000)
    progress = whole
    await clock.advance(10_000)
    expect(said).toEqual(['replication in progress: 2 of 4 regions have 3', 'all 4 regions have 3 replicas'])
    reporter.close()
    clock.assertIdle()
  })
})
