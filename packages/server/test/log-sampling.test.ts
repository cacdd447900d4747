import { type LogFields, silentLogger } from '@stratakv/core'
import { expect, it } from 'vitest'
import { samplingLogger } from '../src/runtime/log-sampling.ts'

it('logs a warning 100 times a minute, and then reports how many it has dropped', () => {
  let now = 0
  const logged: [string, LogFields | undefined][] = []
  const warn = (message: string, fields?: LogFields) => void logged.push([message, fields])
  const logger = samplingLogger({ ...silentLogger(), warn }, { now: () => now })
  for (let count = 0; count < 130; count++) logger.warn('flood')
  logger.warn('other')
  logger.warn('flood', { component: 'audit' })
  now = 60_000
  logger.warn('flood', { peer: 'a' })
  expect(logged.slice(99)).toEqual([
    ['flood', undefined],
    ['other', undefined],
    ['flood', { component: 'audit' }],
    ['flood', { peer: 'a', omitted: 30 }],
  ])
})
