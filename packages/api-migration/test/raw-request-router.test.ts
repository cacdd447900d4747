import type { MigrationPhase } from '@stratakv/api-v2'
import { sleep } from '@stratakv/core'
import type { RawRequestHandler, RequestContext } from '@stratakv/storage'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { initialMigrationState } from '../src/migration-records.ts'
import { enterPhase } from '../src/migration-steps.ts'
import { RawRequestRouter } from '../src/raw-request-router.ts'

/** A raw handler stub whose `get` returns this string. */
const respondingWith = (text: string) => ({ get: () => new TextEncoder().encode(text) }) as unknown as RawRequestHandler

const handlers = {
  v1: respondingWith('v1'),
  stored: respondingWith('stored'),
  v1WithoutCopies: respondingWith('v1WithoutCopies'),
  v2OnV1: respondingWith('v2OnV1'),
  v2: respondingWith('v2'),
}

it.each<[MigrationPhase, string, string]>([
  ['none', 'v1', 'v1'],
  ['copying', 'v1WithoutCopies', 'v2OnV1'],
  ['committed', 'v2', 'v2'],
  ['finished', 'v2', 'v2'],
  // The API V1 handler rejects an API V2 request for its version, not for its key.
  ['returning', 'v1WithoutCopies', 'v1'],
])('in phase %s, %s serves API V1 clients and %s serves API V2 clients', async (phase, ofV1, ofV2) => {
  const gate = new RawRequestRouter({ clock: simulatedClock(), handlers })
  await gate.enter(enterPhase(initialMigrationState, phase))
  const serverOf = async (apiVersion: number) => {
    const context: RequestContext = { kv: { regionId: 1 }, apiVersion }
    return new TextDecoder().decode(await gate.get({ context, key: Uint8Array.of(1) }))
  }
  expect([await serverOf(0), await serverOf(2)]).toEqual([ofV1, ofV2])
})

it('waits for a request that began two states ago', async () => {
  const clock = simulatedClock()
  const slow = { get: () => sleep(clock, 1000) } as unknown as RawRequestHandler
  const gate = new RawRequestRouter({ clock, handlers: { ...handlers, v1WithoutCopies: slow } })
  await gate.enter(enterPhase(initialMigrationState, 'copying'))
  const events: string[] = []
  clock.after(999, () => events.push('request in flight'))
  void gate.get({ context: { kv: { regionId: 1 } }, key: Uint8Array.of(1) })
  for (const phase of ['stopping', 'copying'] as const) void gate.enter(enterPhase(initialMigrationState, phase))
  void gate.enter(enterPhase(initialMigrationState, 'stopping')).then(() => events.push('drained'))
  await clock.advance(1000)
  expect(events).toEqual(['request in flight', 'drained'])
})
