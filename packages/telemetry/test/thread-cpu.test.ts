import { expect, it } from 'vitest'
import { parseThreadStat } from '../src/thread-cpu.ts'

it('parses the CPU time of a thread whose name contains spaces and parentheses', () => {
  const stat = '8488 (v8:Prof (1)) S 1 7832 616 0 -1 4194368 126 0 0 0 224 219 0 0 20 0 12 0 3130074'
  expect(parseThreadStat('8488', stat, false)).toEqual({ labels: { name: 'v8:Prof (1)', tid: '8488' }, value: 4.43 })
  expect(parseThreadStat('8488', stat, true)!.labels.name).toBe('main')
  expect(parseThreadStat('8488', '', false)).toBeUndefined()
})
