import { type EngineIterator, emptyBytes } from '@stratakv/core'
import { expect, it } from 'vitest'
import { scanCursor } from '../src/cursor-scan.ts'

it('never pauses while a move is in flight, whose rejection would crash the process', async () => {
  for (let failingMove = 1; failingMove <= 200; failingMove++) {
    let moveCount = 0
    const next = () => ++moveCount < failingMove || Promise.reject(new Error('corrupt'))
    const cursor = { key: emptyBytes, value: emptyBytes, seekToFirst: () => true, next } as Partial<EngineIterator>
    const pause = async () => expect(moveCount).toBeLessThan(failingMove)
    const slice = { isExhausted: () => true, pause, release() {} }
    await expect(scanCursor(cursor as EngineIterator, 'ascending', slice, () => true)).rejects.toThrow('corrupt')
  }
})
