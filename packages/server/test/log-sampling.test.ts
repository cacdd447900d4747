import { type LogFields, silentLogger } from '@stratakv/core'
import { expect, it } from 'vitest'
import { samplingLogger } from '../src/runtime/log-sampling.ts'

it('logs a warning 100 times a minute, and then reports how many it has dropped', () => {
  let now = 0
  const logged: [string, LogFields | undefined][] = []
  const warn = (message: string, fields?: LogFields) => void logged.push([message, fields])
  const logger = samplingLogger({ ...silentLogger(), warn }, { now: () => now })
  const [limit, excess] = [100, 30]
  for (let count = 0; count < limit + excess; count++) logger.warn('flood')
  expect(logged.splice(0)).toEqual(new Array(limit).fill(['flood', undefined]))

  // Each message and component has its own limit.
  logger.warn('other')
  logger.warn('flood', { component: 'audit' })
  expect(logged.splice(0)).toEqual([
    ['other', undefined],
    ['flood', { component: 'audit' }],
  ])

  now = 60_000
  logger.warn('flood', { peer: 'a' })
  expect(logged).toEqual([['flood', { peer: 'a', omitted: excess }]])
})
