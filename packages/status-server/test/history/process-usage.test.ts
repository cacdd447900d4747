import { ProcessMemoryMeter } from '@stratakv/profiler/memory'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readActivity } from '../../../profiler/src/activity.ts'
import { processUsage } from '../../src/history/open-history.ts'

it.each([
  ['the history', () => processUsage().memoryBytes],
  ['the memory breakdown', () => new ProcessMemoryMeter().measure().residentBytes],
  ['the profiler', () => readActivity().memory.rss],
])('%s repeats the last memory usage while no file descriptor is free', (_, read) => {
  const before = read()
  const fail = () => {
    throw Object.assign(new Error('EMFILE: too many open files, uv_resident_set_memory'), { code: 'EMFILE' })
  }
  const spies = [
    vi.spyOn(process.memoryUsage, 'rss').mockImplementation(fail),
    vi.spyOn(process, 'memoryUsage').mockImplementation(fail),
  ]
  Object.assign(process.memoryUsage, { rss: fail })
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })

  expect(read()).toBe(before)
})
