import { MiB } from '@stratakv/core'
import { expect, it } from 'vitest'
import { HolderHistory } from '../../src/memory/holder-history.ts'

const start = Date.UTC(2026, 11, 23, 3, 10)
const day = 24 * 3_600_000
const holder = (name: string, bytes: number, stalled = false) => ({
  owner: 'cdc',
  description: '',
  name,
  bytes,
  stalled,
})

it('records one period per holder with its peak, and ignores clients that keep up', () => {
  const history = new HolderHistory()
  history.add(start, [holder('slow', MiB(1)), holder('fast', 100)])
  history.add(start + 10_000, [holder('slow', MiB(9))])
  history.add(start + 20_000, [holder('slow', 0, true)])
  history.add(start + 600_000, [holder('slow', MiB(2))])
  expect(history.read(start, start + day)).toEqual([
    { ...holder('slow', MiB(9), true), first_ms: start, peak_ms: start + 10_000, last_ms: start + 20_000 },
    expect.objectContaining({ bytes: MiB(2), stalled: false, first_ms: start + 600_000 }),
  ])
  expect(history.read(start + 30_000, start + 590_000)).toEqual([])
  history.add(start + 4 * day, [])
  expect(history.content).toEqual([])
})

it('keeps a large holder and the newest ones when many small ones follow', () => {
  const history = new HolderHistory()
  history.add(start, [holder('large', MiB(30))])
  for (let index = 1; index <= 500; index++) history.add(start + index * 10_000, [holder(`small ${index}`, MiB(1))])
  const names = history.content.map(({ name }) => name)
  expect([names.length, names[0], names.at(-1)]).toEqual([200, 'large', 'small 500'])
})
