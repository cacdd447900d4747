import { noTelemetry, seededRandom } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { encodeBytes } from '@stratakv/wasm'
import { expect, it, onTestFinished } from 'vitest'
import { createClient } from '../../src/index.ts'
import { ScriptedChanges } from '../support/scripted-changes.ts'

const boundary = (key: string) => encodeBytes(Buffer.from(key))

/** A running feed over three regions, split at `b` and `h`. */
async function follow(maxBufferBytes?: number) {
  const clock = simulatedClock()
  const store = new ScriptedChanges(clock, 3)
  const { rpc, placementDriver } = store
  const client = createClient({ rpc, placementDriver, clock, random: seededRandom(1), telemetry: noTelemetry() })
  onTestFinished(() => client.close())
  for (const key of 'bh') store.cluster.split(boundary(key))
  const delivered: string[] = []
  async function read() {
    for await (const { key } of client.changes({ from: store.now, maxBufferBytes, maxSpillBytes: 0 })) {
      delivered.push(Buffer.from(key).toString())
    }
  }
  async function settle() {
    for (let round = 0; round < 10; round++) {
      store.stepScans(1000)
      store.sendResolved()
      await clock.advance(1000)
    }
  }
  read().catch((error: unknown) => delivered.push(String(error)))
  await settle()
  return { store, clock, delivered, settle }
}

it('keeps every range subscribed when a region merges and splits before its epoch error arrives', async () => {
  const { store, delivered, settle } = await follow()
  const source = store.cluster.regionOf(boundary('h'))
  store.cluster.merge(boundary('b'))
  store.cluster.split(boundary('c'), 'right')
  store.endStaleSubscriptions(source.id)
  await settle()
  for (const key of 'abcz') store.write(new Map([[key, '1']]))
  await settle()
  expect(delivered).toEqual([...'abcz'])
})

it('rereads a dropped change that an earlier subscription had delivered', async () => {
  const { store, delivered, settle } = await follow(4500)
  const write = (key: string) => store.write(new Map([[key, 'x'.repeat(700)]]))
  const held = store.timestamp()
  store.prewrite(held, new Map([['h', '1']]))
  for (const key of ['b1', 'b2', 'b3', 'a']) write(key)
  await settle()
  store.congest('a')
  await settle()
  write('b4')
  await settle()
  store.rollback(held, ['h'])
  await settle()
  expect(delivered).toEqual(['b1', 'b2', 'b3', 'a', 'b4'])
})

it('delivers when the last subscription reaches the cutoff after an asynchronous safe point check', async () => {
  const { store, clock, delivered, settle } = await follow(4500)
  const keys = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6', 'h7']
  // Expires the cached safe point, so that the next check has to wait for PD.
  await clock.advance(10_000)
  store.congest('a')
  for (const key of keys) store.write(new Map([[key, 'x'.repeat(700)]]))
  // Every region receives a change above the cutoff, so no subscription remains to send a further message.
  for (const key of 'ba') store.write(new Map([[key, '1']]))
  await settle()
  expect(delivered).toEqual([...keys, 'b', 'a'])
})
