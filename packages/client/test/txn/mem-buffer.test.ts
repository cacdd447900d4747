import { compareBytes, randomBelow } from '@stratakv/core'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { EntryTooLargeError, KeyExistsError, TransactionTooLargeError } from '../../src/txn/errors.ts'
import { MemBuffer } from '../../src/txn/mem-buffer.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const limits = { maxEntries: 100, maxEntryBytes: 100, maxTransactionBytes: 10_000 }
const key = bytes('k')
const none = new Uint8Array(0)

describe('a buffer of mutations', () => {
  it.each([
    ['put', 'put', 'value'],
    ['put, delete', 'delete', 'deleted'],
    ['delete, put', 'put', 'value'],
    ['delete, insert', 'put', 'value'],
    ['insert', 'insert', 'value'],
    ['insert, put', 'insert', 'value'],
    ['insert, delete', 'check-not-exists', 'deleted'],
    ['insert, delete, put', 'insert', 'value'],
    ['insert, delete, insert', 'insert', 'value'],
    ['lock', 'lock', 'nothing'],
    ['lock, put', 'put', 'value'],
    ['put, lock', 'put', 'value'],
    ['lock, insert', 'insert', 'value'],
  ])('merges %s into %s, which reads as %s', (steps, kind, seen) => {
    const buffer = new MemBuffer(limits)
    for (const step of steps.split(', ')) {
      if (step === 'put' || step === 'insert') buffer[step](key, none)
      else if (step === 'delete') buffer.delete(key)
      else if (step === 'lock') buffer.lock([key])
    }
    expect(buffer.mutations().map((mutation) => mutation.kind)).toEqual([kind])
    expect(buffer.read(key)).toEqual({ value: none, deleted: 'deleted', nothing: undefined }[seen])
  })

  it('rejects an insert of a buffered key', () => {
    const buffer = new MemBuffer(limits)
    buffer.put(key, none)
    expect(() => buffer.insert(key, none)).toThrow(KeyExistsError)
  })

  it('rejects a write over a limit and stays unchanged', () => {
    const buffer = new MemBuffer({ maxEntries: 2, maxEntryBytes: 5, maxTransactionBytes: 8 })
    expect(() => buffer.put(key, bytes('12345'))).toThrow(EntryTooLargeError)
    buffer.put(key, bytes('1234'))
    expect(() => buffer.put(bytes('l'), bytes('123'))).toThrow(TransactionTooLargeError)
    buffer.put(bytes('l'), bytes('12'))
    buffer.put(key, bytes('12'))
    expect(() => buffer.delete(bytes('m'))).toThrow(TransactionTooLargeError)
    expect([buffer.entryCount, buffer.bytes]).toEqual([2, 6])
  })

  it('returns the values of locked keys until they are written', () => {
    const buffer = new MemBuffer({ ...limits, maxTransactionBytes: 8 })
    buffer.put(bytes('own'), bytes('w'))
    buffer.addLocked(
      new Map([
        [bytes('a'), bytes('v')],
        [bytes('b'), undefined],
        [bytes('own'), bytes('older')],
      ]),
    )
    expect(['a', 'b', 'own', 'c'].map((key) => buffer.read(bytes(key)))).toEqual([
      bytes('v'),
      'deleted',
      bytes('w'),
      undefined,
    ])
    expect(() => buffer.insert(bytes('a'), bytes('x'))).toThrow(KeyExistsError)
    buffer.insert(bytes('b'), bytes('x'))
    // All keys or none.
    expect(() =>
      buffer.addLocked(
        new Map([
          [bytes('c'), undefined],
          [bytes('b'), bytes('v')],
        ]),
      ),
    ).toThrow(KeyExistsError)
    expect(() => buffer.addLocked(new Map([[bytes('c'), bytes('v')]]))).toThrow(TransactionTooLargeError)
    expect([buffer.entryCount, buffer.bytes]).toEqual([3, 8])
  })

  it('matches a sorted list of pairs', async () => {
    await forSeeds(50, (_, random) => {
      const buffer = new MemBuffer(limits)
      const reference: { key: Uint8Array; value: Uint8Array | undefined }[] = []
      const anyKey = () =>
        Uint8Array.from({ length: randomBelow(random, 3) }, () => [0, 1, 127, 128, 255][randomBelow(random, 5)]!)
      for (let step = 0; step < 60; step++) {
        const written = anyKey()
        const value = randomBelow(random, 3) === 0 ? undefined : Uint8Array.of(step)
        if (value === undefined) buffer.delete(written)
        else buffer.put(written, value)
        const at = reference.findIndex((entry) => compareBytes(entry.key, written) === 0)
        if (at >= 0) reference.splice(at, 1)
        reference.push({ key: written, value })
        const [start, end] = [anyKey(), anyKey()]
        const expected = reference
          .filter(
            (entry) => compareBytes(entry.key, start) >= 0 && (end.length === 0 || compareBytes(entry.key, end) < 0),
          )
          .sort((left, right) => compareBytes(left.key, right.key))
        const found = buffer.range(start, end)
        expect(found.map((entry) => [...entry.key])).toEqual(expected.map((entry) => [...entry.key]))
        expect(found.map((entry) => buffer.read(entry.key))).toEqual(expected.map((entry) => entry.value ?? 'deleted'))
      }
      expect(buffer.bytes).toBe(
        reference.reduce((sum, entry) => sum + entry.key.length + (entry.value?.length ?? 0), 0),
      )
    })
  })
})
