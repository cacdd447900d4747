import { cpus } from 'node:os'
import { emptyBytes, type MemoryLockEntry, noTelemetry, type Region, systemClock } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { createLockTable } from '@stratakv/pessimistic-lock'

// npm run bench -w @stratakv/pessimistic-lock: memory and time of 100,000 locks in 64 regions, one transaction per
// lock.

const [lockCount, regionCount] = [100_000, 64]
const clock = systemClock()
const { gc } = globalThis
if (gc === undefined) throw new Error('this benchmark needs --expose-gc')

function usedBytes(): number {
  gc!()
  gc!()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

function createLock(index: number): MemoryLockEntry {
  const key = new TextEncoder().encode(`user${String(index).padStart(16, '0')}`)
  const startTs = 430_000_000_000_000_000n + BigInt(index)
  const lock = { primary: key, startTs, ttlMs: 3_000, forUpdateTs: startTs + 5n, minCommitTs: startTs + 6n }
  return { key: encodeKey(key), lock }
}

const table = createLockTable({ telemetry: noTelemetry() })
const regions = Array.from(
  { length: regionCount },
  (_, index): Region => ({
    id: index + 1,
    startKey: emptyBytes,
    endKey: emptyBytes,
    epoch: { confVer: 1, version: 1 },
    peers: [],
  }),
)
const keys = Array.from({ length: lockCount }, (_, index) => createLock(index).key)
const before = usedBytes()
for (const region of regions) table.observer.onBecomeLeader?.(region, 6, true)
const locksOf = (index: number) => table.forRegion(regions[index % regionCount]!, 6)

console.log(
  `${cpus()[0]?.model}, node ${process.version}, ${lockCount} locks in ${regionCount} regions, keys of 20 bytes`,
)

function measure(name: string, run: (index: number) => void): void {
  const start = clock.now()
  for (let index = 0; index < lockCount; index++) run(index)
  const nanoseconds = ((clock.now() - start) * 1e6) / lockCount
  console.log(`${name.padEnd(40)}${Math.round(nanoseconds).toString().padStart(8)} ns`)
}

measure('acquire, including lock creation', (index) => {
  if (locksOf(index).acquire([createLock(index)]) !== 'acquired') throw new Error('a lock was rejected')
})
const bytes = usedBytes() - before
console.log(`memory: ${(bytes / 2 ** 20).toFixed(1)} MiB, ${Math.round(bytes / lockCount)} bytes for each lock`)
measure('get', (index) => {
  if (locksOf(index).get(keys[index]!) === undefined) throw new Error('a lock is missing')
})
measure('remove', (index) => locksOf(index).beginRemoval([keys[index]!])?.finish())
measure('get in a region without locks', (index) => {
  if (locksOf(index).get(keys[index]!) !== undefined) throw new Error('a lock remains after its removal')
})
