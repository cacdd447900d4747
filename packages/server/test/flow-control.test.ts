import { ConfigValueError, configSchema, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'

it('rejects contradictory thresholds, at startup and online', async () => {
  const schema = configSchema()
  const soft = 'storage.flow-control.soft-pending-compaction-bytes-limit'
  expect(() => schema.complete({ [soft]: 2 ** 41 })).toThrow(ConfigValueError)
  expect(() => schema.complete({ [soft]: 2 ** 41 })).toThrow(`configuration key ${soft}: expected at most the value of`)
  expect(() => schema.complete({ 'storage.flow-control.l0-files-threshold': 0 })).toThrow(/from 1 to/)
  expect(() => schema.complete({ 'storage.flow-control.memtables-threshold': -1 })).toThrow(/from 1 to/)
  await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
  await expect(node.changeConfig({ [soft]: '2TiB' })).rejects.toThrow(soft)
})
