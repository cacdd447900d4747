import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { InvalidPdConfigError } from '@stratakv/pd-scheduler'
import { pdOptions } from '@stratakv/pd-scheduler/internal'
import { describe, expect, it } from 'vitest'
import { sampleDriver } from './sample-driver.ts'

describe('PD options', () => {
  it('have valid names, descriptions and defaults', () => {
    const options = Object.values(pdOptions)
    expect(new Set(options.map(({ key }) => key)).size).toBe(options.length)
    for (const { key, default: value, doc, parse, format, isValid } of options as (typeof pdOptions.maxReplicas)[]) {
      expect([key, isValid(value)]).toEqual([key, true])
      expect([key, parse(format(value))]).toEqual([key, value])
      expect([key, /^[A-Z"].*\.$/.test(doc)]).toEqual([key, true])
    }
  })

  // The documentation tells users which options have no effect.
  it('are marked as ignored exactly if no code reads them', () => {
    const sources = ['../src/', '../../pd-scheduler/src/'].flatMap((path) => {
      const directory = fileURLToPath(new URL(path, import.meta.url))
      return readdirSync(directory, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts') && !name.endsWith('pd-config.ts'))
        .map((name) => readFileSync(directory + name, 'utf8'))
    })
    for (const [name, { isIgnored }] of Object.entries(pdOptions)) {
      const isRead = sources.some((source) => new RegExp(`\\b${name}\\b`).test(source))
      expect([name, isRead]).toEqual([name, !isIgnored])
    }
  })

  it('can be set at run time, which overrides the startup options', async () => {
    const sample = await sampleDriver({ placement: { leaderScheduleLimit: 6, mergeScheduleLimit: 2 } })
    const { settings } = sample.pd
    expect(settings.isSet('leaderScheduleLimit')).toBe(true)
    expect(settings.isSet('regionScheduleLimit')).toBe(false)
    await settings.change({ leaderScheduleLimit: 9, mergeScheduleLimit: 2, regionScheduleLimit: 2048 })
    expect(settings.isSet('regionScheduleLimit')).toBe(true)
    await sample.reopen()
    expect(sample.pd.placement.leaderScheduleLimit).toBe(9)
    expect(sample.pd.settings.overridden).toEqual([{ key: 'schedule.leader-schedule-limit', startup: 6, changed: 9 }])
    await sample.pd.close()
  })

  it('can have values with a TTL, which expire without a timer', async () => {
    const sample = await sampleDriver()
    const { clock } = sample
    await sample.pd.settings.changeWithTtl({ leaderScheduleLimit: 0 }, 60_000)
    await sample.pd.settings.changeWithTtl({ mergeScheduleLimit: 0 }, 120_000)
    await clock.advance(59_999)
    expect(sample.pd.placement.leaderScheduleLimit).toBe(0)
    await sample.reopen()
    expect(sample.pd.placement.leaderScheduleLimit).toBe(0)
    await clock.advance(1)
    const { leaderScheduleLimit, mergeScheduleLimit } = sample.pd.placement
    expect([leaderScheduleLimit, mergeScheduleLimit]).toEqual([4, 0])
    expect(sample.pd.settings.isSet('leaderScheduleLimit')).toBe(false)
    await sample.pd.close()
    clock.assertIdle()
  })

  it('are changed atomically', async () => {
    const { pd } = await sampleDriver()
    const wrong = [
      { leaderScheduleLimit: 1, maxReplicas: 0 },
      { leaderScheduleLimit: 1, lowSpaceRatio: 0.7 },
    ]
    for (const changes of wrong) {
      await expect(pd.settings.change(changes)).rejects.toThrow(InvalidPdConfigError)
      expect(pd.placement.leaderScheduleLimit).toBe(4)
    }
    await pd.close()
  })
})
