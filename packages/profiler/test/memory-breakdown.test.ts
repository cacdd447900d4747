import { MiB } from '@stratakv/core'
import { expect, it } from 'vitest'
import { memoryBreakdown, type ProcessMemory, ProcessMemoryMeter } from '../src/memory/index.ts'

const memory: ProcessMemory = {
  residentBytes: 1000,
  mappedFileBytes: 100,
  heapResidentBytes: 200,
  heapUsedBytes: 150,
  arrayBufferBytes: 250,
  malloc: { usedBytes: 550, freeBytes: 130 },
}
const ownersOf = (...args: Parameters<typeof memoryBreakdown>) => Object.fromEntries(memoryBreakdown(...args).owners)
const blockCache = { owner: 'cache', space: 'native', bytes: 300 } as const

it('subtracts JavaScript owners from the totals of V8, and adds up the reports of one owner', () => {
  const queue = { owner: 'queue', space: 'js', bytes: 60 } as const
  expect(ownersOf(memory, [blockCache, queue, queue])).toEqual({
    cache: 300,
    queue: 120,
    'process-mapped_files': 100,
    'js-other': 280,
    'js-free': 50,
    'allocator-free': 130,
    unexplained: 20,
  })
})

it('leaves a native leak unexplained, although the allocator has more free memory than is resident', () => {
  const trimmed = { ...memory, malloc: { usedBytes: 550, freeBytes: 5000 } }
  expect(ownersOf(trimmed, [])).toMatchObject({ 'allocator-free': 150, unexplained: 300 })
})

it('does not count buffers that were never written', () => {
  const table = { owner: 'table', space: 'js', bytes: 10, untouchedBytes: 200 } as const
  expect(ownersOf(memory, [table])).toMatchObject({ table: 10, 'js-other': 190 })
})

it('gives owners that share buffers no more than V8 has', () => {
  const claims = ['left', 'right'].map((owner) => ({ owner, space: 'js', bytes: 400 }) as const)
  expect(ownersOf(memory, claims)).toMatchObject({ left: 200, right: 200, 'js-other': 0 })
})

it('leaves unexplained what the platform cannot measure', () => {
  const owners = ownersOf({ ...memory, mappedFileBytes: undefined, malloc: undefined }, [blockCache])
  expect(owners).toEqual({ cache: 300, 'js-other': 400, 'js-free': 50, unexplained: 250 })
})

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
const hasMallinfo2 = Number(header.glibcVersionRuntime?.split('.')[1]) >= 33

it.runIf(hasMallinfo2)('measures a real allocation in V8 and in the allocator', () => {
  const buffer = Buffer.alloc(MiB(128), 1)
  const measured = new ProcessMemoryMeter().measure()
  for (const bytes of [measured.residentBytes, measured.arrayBufferBytes, measured.malloc?.usedBytes])
    expect(bytes).toBeGreaterThan(buffer.length)
  expect(measured.mappedFileBytes).toBeGreaterThan(MiB(10))
})
