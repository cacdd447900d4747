import { writeSync } from 'node:fs'
import { emptyBytes, type KeyChange, KiB, MiB } from '@stratakv/core'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'

/**
 * Started by durability.test.ts, under strace or to be killed. Issues writes and prints a line after each step, which
 * strace shows among the other system calls. `ACK` means that everything so far must be durable. `WROTE` means that it
 * need not be.
 */
const [scenario, path] = process.argv.slice(2) as ['engine' | 'until killed', string]
const memtableBytes = MiB(1)

function print(word: 'ACK' | 'WROTE', what: string): void {
  writeSync(1, `${word} ${what}\n`)
}

const put = (index: number, valueBytes: number): KeyChange => ({
  type: 'put',
  cf: 'default',
  key: new TextEncoder().encode(`key ${String(index).padStart(6, '0')}`),
  value: new Uint8Array(valueBytes).fill(index),
})

/** One and a half times as much as a memtable holds, so that the next write finds the memtable full and goes to a new log. */
const aboveOneMemtable = Array.from({ length: 96 }, (_, index) => put(index, KiB(16)))

if (scenario === 'engine') {
  const engine = await openRocksdbEngine({ path, memtableBytes })
  for (let index = 0; index < 10; index++) {
    await engine.write([put(index, 100)], { sync: true })
    print('ACK', `synced write ${index}`)
  }
  await engine.write([put(20, 100)], { sync: false })
  print('WROTE', 'unsynced write')
  await engine.syncWal()
  print('ACK', 'syncWal in one log')
  await engine.write(aboveOneMemtable, { sync: false })
  await engine.write([put(21, 100)], { sync: false })
  print('WROTE', 'unsynced writes in two logs')
  await engine.syncWal()
  print('ACK', 'syncWal after a switch')
  await engine.write(aboveOneMemtable, { sync: false })
  await engine.write([put(22, 100)], { sync: true })
  print('ACK', 'synced write that switched')
  await Promise.all(Array.from({ length: 50 }, (_, index) => engine.write([put(index, 10)], { sync: index === 0 })))
  print('ACK', 'group')
  await engine.write(aboveOneMemtable, { sync: false })
  await engine.deleteRange('default', emptyBytes, emptyBytes, { sync: true })
  print('ACK', 'synced delete range')
  await engine.close()
} else {
  const engine = await openRocksdbEngine({ path, memtableBytes })
  for (let index = 0; ; index++) {
    await Promise.all([
      engine.write([put(2 * index, KiB(1))], { sync: index % 8 === 0 }),
      engine.write([put(2 * index + 1, KiB(1))], { sync: false }),
    ])
    print('WROTE', String(2 * index + 1))
  }
}
