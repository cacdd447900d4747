import { faultInjection } from '@stratakv/fault-injection'
import { decodeKey, open, RequestRejectedError } from '@stratakv/kv'
import { Op } from '@stratakv/proto/kvrpcpb'
import { defineModule } from '@stratakv/server'
import { expect, it } from 'vitest'

it('deletes expired keys although a module protects one of them', async () => {
  const deleted = new Set<unknown>()
  const guard = defineModule({
    name: 'guard',
    setup: ({ intercept }) =>
      intercept({
        kvPrewrite: (next) => (request, call) => {
          const deletions = request.mutations.filter(({ op, key }) => op === Op.Del && key[4] !== 0xff)
          const names = deletions.map(({ key }) => decodeKey(key.subarray(4))[0])
          if (names.includes('b')) return call.reject('b must stay')
          for (const name of names) deleted.add(name)
          return next(request, call)
        },
      }),
  })
  const errors: Error[] = []
  await using db = await open(':memory:', {
    modules: [guard],
    sweepIntervalMs: 5,
    onSweepError: (error) => errors.push(error),
  })
  await db.transaction((tx) => {
    for (const name of 'abcd') tx.set([name], 1, { ttlMs: 1 })
  })
  await expect.poll(() => [...deleted].join('')).toBe('acd')
  await db.set(['e'], 1, { ttlMs: 20 })
  await expect.poll(() => deleted.has('e')).toBe(true)
  expect(errors).toEqual([expect.any(RequestRejectedError)])
})

it('takes modules and parts only for a node of its own', async () => {
  for (const options of [{ modules: [] }, { parts: {} }])
    await expect(open('tikv://127.0.0.1:1', options)).rejects.toThrow('does not apply to a cluster')
})

it('takes the module faults, although that has routes elsewhere', async () => {
  await using db = await open(':memory:', { modules: [faultInjection({ seed: 1 })] })
  await db.set(['a'], 1)
  expect(await db.get(['a'])).toBe(1)
})
