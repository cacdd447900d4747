import { silentLogger } from '@stratakv/core'
import { PdUnavailableError } from '@stratakv/grpc/pd-client'
import { expect, it } from 'vitest'
import { PdErrorLog } from '../src/pd-error-log.ts'

it('logs a PD outage only at its start and end, however many heartbeats fail', () => {
  const lines: string[] = []
  const keep = (line: string) => void lines.push(line)
  const log = new PdErrorLog({ ...silentLogger(), info: keep, warn: keep })
  const outage = new PdUnavailableError(['pd:2379'], new Error('refused'))
  for (let regionId = 1; regionId <= 100; regionId++) log.recordFailure('report failed', outage, { regionId })
  log.recordSuccess()
  log.recordSuccess()
  log.recordFailure('report failed', new Error('another kind'))
  expect(lines).toEqual([
    'PD is unreachable; continuing to serve existing regions and retrying',
    'reconnected to PD',
    'report failed',
  ])
})
