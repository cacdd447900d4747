import { GiB, MiB } from '@stratakv/core'
import { type ConfigInput, configSchema } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { checkPortChange, parseStoreCount, storeConfigs } from '../src/supervisor/store-configs.ts'

const config = (values: ConfigInput = {}) => configSchema([]).complete({ 'memory-usage-limit': GiB(8), ...values })
const derive = (values: ConfigInput, count = 2) =>
  storeConfigs(config(values), { host: 'h', storeNumbers: Array.from({ length: count }, (_, index) => index + 1) })

describe('the configuration of each store', () => {
  it('has its own ports and files, and a share of the budgets', () => {
    const [first, second] = derive({
      'storage.data-dir': '/data',
      'raft-engine.dir': '/log',
      'log.file.filename': '/var/kv.log',
      'server.advertise-addr': '[::1]:3000',
      'storage.block-cache.capacity': GiB(2),
      'server.labels': { zone: 'a' },
    })
    expect(first).toMatchObject({
      'storage.data-dir': '/data/store-1',
      'raft-engine.dir': '/log/store-1',
      'server.addr': '127.0.0.1:20160',
    })
    expect(second).toMatchObject({
      'storage.data-dir': '/data/store-2',
      'raft-engine.dir': '/log/store-2',
      'log.file.filename': '/var/kv-store-2.log',
      'server.addr': '127.0.0.1:20161',
      'server.advertise-addr': '[::1]:3001',
      'server.status-addr': '127.0.0.1:20181',
      'memory-usage-limit': GiB(4) - MiB(128),
      'storage.block-cache.capacity': GiB(1),
      'storage.stores-per-disk': 2,
      'server.labels': { zone: 'a', host: 'h' },
    })
  })

  it('keeps a configured host label', () => {
    expect(derive({ 'server.labels': { host: 'mine' } })[1]!['server.labels']).toEqual({ host: 'mine' })
  })

  it.each([
    [{ 'server.status-addr': '127.0.0.1:20161' }, 2, 'port 20161 has another use'],
    [{ 'server.addr': '127.0.0.1:2378' }, 2, 'port 2379 has another use'],
    [{ 'server.addr': '127.0.0.1:65535' }, 2, 'server.addr'],
    [{}, 16, 'enough for 16 stores'],
  ])('is rejected for %j with %i stores', (values, count, message) => {
    expect(() => derive(values, count)).toThrow(message)
  })
})

it('--stores auto is limited by the cores and by the memory', () => {
  const counts = [parseStoreCount('auto', config(), 4), parseStoreCount('auto', config(), 64)]
  expect([...counts, parseStoreCount('auto', config({ 'memory-usage-limit': GiB(1) }), 4)]).toEqual([4, 7, 1])
  expect(() => parseStoreCount('0', config())).toThrow('an integer from 1 to 100')
})

it('rejects new ports that overlap the old ones', () => {
  const change = (port: number) => () =>
    checkPortChange(config({ 'server.addr': `127.0.0.1:${port}` }), 2, { port: 3000, storeCount: 2 })
  for (const port of [2999, 3001]) expect(change(port)).toThrow('3000 to 3001')
  for (const port of [0, 2998, 3000, 3002]) expect(change(port)).not.toThrow()
})
