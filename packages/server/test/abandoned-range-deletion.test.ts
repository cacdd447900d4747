import { keyspaceKey } from '@stratakv/api-v2'
import { EpochNotMatchError, type Kv, keyInRange } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { defaultModules, type ModuleContext } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { openSimulated, overriding } from './support/simulated-node.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

it.each(['txn', 'raw'] as const)(
  'a slow deletion of %s keys spares those that are written after its retry has succeeded',
  async (mode) => {
    const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
    const settle = <T>(promise: Promise<T>) => clock.settle(promise, 60_000)
    const stall = { isArmed: false, resume: undefined as (() => void) | undefined }
    const stallOnce = async () => {
      if (!stall.isArmed) return
      stall.isArmed = false
      await new Promise<void>((resolve) => (stall.resume = resolve))
    }

    // A watched range is deleted key by key. The first attempt stalls in its first batch.
    const setup = ({ intercept }: ModuleContext) =>
      intercept({
        isWatched: () => () => true,
        kvScan: (next) => (request, call) => stallOnce().then(() => next(request, call)),
        kv: (next) => overriding<Kv>(next, { write: (...args) => stallOnce().then(() => next.write(...args)) }),
      })
    const modules = [...defaultModules(), { name: 'stall', setup }]
    const node = await openSimulated({ clock, random: seededRandom(1), modules, defaultApiVersion: 2 })
    onTestFinished(() => settle(node.close()))
    const put = (value: string) => (mode === 'raw' ? node.raw.put('b', value) : node.txn((txn) => txn.put('b', value)))
    const get = () => (mode === 'raw' ? node.raw.get('b') : node.txn((txn) => txn.get('b')))

    const { storage } = internalsOf(node.store)
    const keyOf = (text: string) => keyspaceKey(mode, 0, bytes(text))
    const regionOf = (text: string) =>
      node.store.regions.find(({ startKey, endKey }) => keyInRange(encodeKey(keyOf(text)), startKey, endKey))!
    const deleteRange = (start: string, end: string) => {
      const { id, epoch } = regionOf(start)
      const context = { kv: { regionId: id, epoch }, apiVersion: 2 as const }
      const request = { context, startKey: keyOf(start), endKey: keyOf(end) }
      return mode === 'raw' ? storage.raw.deleteRange(request) : storage.deleteRange(request)
    }
    await clock.advance(30_000)
    await settle(put('old'))

    stall.isArmed = true
    const abandoned = deleteRange('a', 'z').catch((error) => error)
    await clock.advance(100)
    expect(stall.resume).toBeDefined()

    // The client times out, finds that the region has been split, and retries.
    await settle(node.store.split(regionOf('m'), [encodeKey(keyOf('m'))]))
    await settle(deleteRange('a', 'm'))
    await settle(deleteRange('m', 'z'))
    expect(await settle(get())).toBeUndefined()
    await settle(put('new'))

    stall.resume!()
    const outcome = await settle(abandoned)
    expect(await settle(get())).toEqual(bytes('new'))
    expect(outcome).toBeInstanceOf(EpochNotMatchError)
  },
)
