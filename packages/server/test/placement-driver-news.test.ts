import { PdUnavailableError } from '@stratakv/grpc/pd-client'
import { silentLogger } from '@stratakv/server'
import { expect, it } from 'vitest'
import { PlacementDriverNews } from '../src/placement-driver-news.ts'

it('logs a PD outage only at its start and end, however many heartbeats fail', () => {
  const lines: string[] = []
  const keep = (line: string) => void lines.push(line)
  const news = new PlacementDriverNews({ ...silentLogger(), info: keep, warn: keep })
  const away = new PdUnavailableError(['pd:2379'], new Error('refused'))
  for (let regionId = 1; regionId <= 100; regionId++) news.failed('not told', away, { regionId })
  news.answered()
  news.answered()
  news.failed('not told', new Error('another kind'))
  expect(lines).toEqual([
    'PD is unreachable; continuing to serve existing regions and retrying',
    'reconnected to PD',
    'not told',
  ])
})
