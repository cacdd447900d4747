import { KeyModeError, KeyNotInRegionError, type LogFields, type Region } from '@stratakv/core'
import { malformedRawDataError } from '@stratakv/core/internal'
import { DefaultNotFoundError, MvccCorruptionError, TxnLockNotFoundError } from '@stratakv/mvcc'
import { defineModule, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { redactKeys } from '../src/runtime/log-redaction.ts'

it.each([[0x61], [0x12, 0x34, 0x56], [0xab, 0xcd, 0x01]])('redacts a key that begins with %i in errors', (...bytes) => {
  const errorsWith = (key: Uint8Array) =>
    [
      new KeyNotInRegionError(key, { id: 42, startKey: key, endKey: key } as Region),
      new KeyModeError('get', 'V2', key),
      new KeyModeError('scan', 'V2', { start: key, end: key }),
      malformedRawDataError('value', key, 'too short'),
      new MvccCorruptionError('lock record', key, 'too short'),
      new DefaultNotFoundError(key, 10n),
      new TxnLockNotFoundError(10n, 11n, key),
    ].map((error) => redactKeys(String(error)))
  // The messages do not depend on the key.
  expect(errorsWith(Uint8Array.from(bytes))).toEqual(errorsWith(Uint8Array.of(0xee, 0x99)))
  expect(errorsWith(Uint8Array.from(bytes))[0]).toContain('key ? is not in region 42 [?, ?)')
})

it('keeps addresses, paths and IDs', () => {
  const text = 'store 12 at 10.0.0.12:2016 cannot read /data/0000000000000012.raftlog at offset 4096'
  expect(redactKeys(text)).toBe(text)
})

it.each([
  [true, 'key ?'],
  [false, 'key 6162'],
])('with security.redact-info-log = %s, a node logs "%s"', async (isRedacted, expected) => {
  const logged: unknown[] = []
  const logger = {
    debug() {},
    info() {},
    warn() {},
    error: (_: string, fields?: LogFields) => logged.push(fields?.error),
  }
  const modules = [defineModule({ name: 'test', setup: (node) => node.logger.error('failed', { error: 'key 6162' }) })]
  const config = { 'storage.engine': 'memory', 'security.redact-info-log': isRedacted } as const
  await (await StorageNode.open({ config, modules, logger })).close()
  expect(logged).toEqual([expected])
})
