// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AdmissionRequest, unlimitedAdmission, type WriteAdmission } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { tenantRateLimit } from '@stratakv-examples/tenant-rate-limit'
import { expect, it, onTestFinished, vi } from 'vitest'

const bytes = (text: string) => new TextEncoder().encode(text)

it('rejects the writes of a tenant above its limit, and leaves other tenants to the default flow control', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'tenant-rate-limit-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const flowControl = tenantRateLimit({ 'free/': 1, 'paid/': 1e9 })
  await using node = await StorageNode.open({ dataDir, parts: { flowControl } })
  const admit = vi.spyOn(node.store.flowController!, 'admit')
  // Unlike `node.raw`, this client does not retry.
  await using client = node.store.createClient({ keyspace: { id: 0, name: 'DEFAULT' }, raw: { maxBackoffMs: 0 } })
  const put = (key: string) => client.raw.put(key, new Uint8Array(10_000))

  await put('free/1')
  await expect(put('free/2')).rejects.toThrow('server_is_busy')
  for (const key of ['paid/1', 'paid/2', 'other']) await put(key)
  expect(admit).toHaveBeenCalledTimes(4)
  expect(await node.raw.get('free/1')).toHaveLength(10_000)
  expect(await node.raw.get('free/2')).toBeUndefined()

  admit.mockReturnValue({ retryAfterMs: 0 })
  await expect(put('paid/3')).rejects.toThrow('server_is_busy')
})

it('admits a tenant again at the time that it has announced, and does not count rejected writes', async () => {
  let now = 5000
  const admit = vi.fn<WriteAdmission['admit']>(() => 'admitted')
  const context = {
    apiVersion: { hasKeyspaces: false },
    clock: { now: () => now },
    createDefault: async () => ({ ...unlimitedAdmission(), admit }),
  }
  const limit = await tenantRateLimit({ 'a/': 1000 })(context as never)
  const write: AdmissionRequest = { firstKey: bytes('a/1'), writeBytes: 3000, requestSource: '', isHighPriority: true }

  admit.mockReturnValueOnce({ retryAfterMs: 7 })
  expect(limit.admit(write)).toEqual({ retryAfterMs: 7 })
  expect(limit.admit(write)).toBe('admitted')
  expect(limit.admit(write)).toEqual({ retryAfterMs: 2000 })
  now += 1999
  expect(limit.admit(write)).toEqual({ retryAfterMs: 1 })
  now += 1
  expect(limit.admit(write)).toBe('admitted')
})

it('fails at open if a limit is invalid', async () => {
  const parts = { flowControl: tenantRateLimit({ 'a/': 0 }) }
  await expect(StorageNode.open({ config: { 'storage.engine': 'memory' }, parts })).rejects.toThrow(
    'part flowControl: failed to start: the limit of a/ must be positive',
  )
})
