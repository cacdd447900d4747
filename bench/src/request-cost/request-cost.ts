import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { connect } from '@stratakv/client/grpc'
import type { Bench, BenchContext } from '../bench.ts'
import { nextMessage } from '../child-message.ts'
import type { Counts } from './counted-node.ts'

const valueBytes = 1024
const keyCount = 100
const callerCounts = [1, 32]
/** For a single caller, each request counts as 1 ms for the node's timers. The node learns of that time in steps. */
const requestsPerTick = 5
/**
 * For a second after a read has waited for the engine, a node applies each write separately (see `ApplyScheduler`). A read
 * of the setup may cause that, and a fast machine would start counting before that second has passed.
 */
const idleBeforeCountingMs = 1200

/**
 * Limits per request, which CI enforces. They apply to a single caller, whose requests also drive the node's timers, so
 * that they do not depend on the machine's speed. Lower them when a change makes a request cheaper.
 */
const budgets: Readonly<Record<string, Readonly<Record<'calls' | 'promises' | 'bytes', number>>>> = {
  'raw-get': { calls: 480, promises: 1, bytes: 15_000 },
  'txn-get': { calls: 730, promises: 1, bytes: 23_000 },
  'raw-put': { calls: 1650, promises: 52, bytes: 100_000 },
  'txn-rmw': { calls: 3850, promises: 64, bytes: 175_000 },
}

/**
 * Measures how much code a request executes in the node. Unlike execution time, these counts are nearly independent of
 * the machine.
 */
export const requestCostBench: Bench = {
  name: 'request-cost',
  summary: 'function calls, source files, promises and allocated bytes per request in the node, with budgets',
  run,
}

type Client = Awaited<ReturnType<typeof connect>>

async function run({ report, quick }: BenchContext): Promise<void> {
  const requestCount = quick ? 320 : 3200
  report.begin({ requestCount, callers: callerCounts, valueBytes, engine: 'rocksdb', replicas: 1 })
  const exceeded: string[] = []
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-request-cost-'))
  const node = fork(fileURLToPath(new URL('./counted-node.js', import.meta.url)), [directory])
  try {
    const { pd } = await nextMessage<{ pd: string }>(node)
    const client = await connect({ pd: [pd] })
    try {
      const requests = await prepareRequests(client)
      for (const [name, request] of Object.entries(requests)) {
        for (const callerCount of callerCounts) {
          // The first round warms up connections, caches and the JIT.
          await drive(request, callerCount, requestCount)
          if (callerCount === 1) await sleep(idleBeforeCountingMs)
          node.send('begin')
          await nextMessage(node)
          const paced: Request = (index) => {
            if (index % requestsPerTick === 0) node.send(index)
            return request(index)
          }
          await drive(callerCount === 1 ? paced : request, callerCount, requestCount)
          node.send('end')
          const counts = await nextMessage<Counts>(node)
          // Ticks and heartbeats also call a few functions, so count a file only if most requests execute it.
          const executedFiles = counts.files.filter(([, callCount]) => callCount >= requestCount / callerCount / 2)
          const measured = [
            ['calls', counts.callCount / requestCount],
            ['files', executedFiles.length],
            ['promises', counts.promiseCount / requestCount],
            ['bytes', counts.allocatedBytes / requestCount],
          ] as const
          for (const [unit, value] of measured) {
            report.measure({ case: `${name}/${callerCount}/${unit}`, impl: 'stratakv', value, unit, better: 'lower' })
            const budget = callerCount === 1 && unit !== 'files' ? budgets[name]![unit] : Number.POSITIVE_INFINITY
            if (value > budget) exceeded.push(`${name} takes ${value.toFixed(1)} ${unit}, but its budget is ${budget}`)
          }
          if (process.env.STRATA_BENCH_PROFILE === undefined) continue
          report.note(`Function calls per request in ${name}/${callerCount}, by source file:`)
          for (const [path, callCount] of executedFiles.toSorted(([, left], [, right]) => right - left)) {
            report.note(`${(callCount / requestCount).toFixed(1).padStart(7)}  ${path}`)
          }
        }
      }
    } finally {
      await client.close()
    }
    report.note(
      'Function calls and files cover this repository only. Promises and bytes cover all code in the node process.',
    )
  } finally {
    node.send('stop')
    await once(node, 'exit')
    rmSync(directory, { recursive: true, force: true })
  }
  if (exceeded.length > 0)
    throw new Error(`${exceeded.join('; ')}. Run with STRATA_BENCH_PROFILE=1 to see the calls by file`)
}

type Request = (index: number) => Promise<unknown>

async function prepareRequests({ raw, txn, snapshot }: Client): Promise<Readonly<Record<string, Request>>> {
  const encoder = new TextEncoder()
  const value = new Uint8Array(valueBytes).fill(7)
  const keys = Array.from({ length: keyCount }, (_, index) => encoder.encode(`key-${index}`))
  const txnKeys = Array.from({ length: keyCount }, (_, index) => encoder.encode(`txn-${index}`))
  for (const key of keys) await raw.put(key, value)
  await txn((transaction) => {
    for (const key of txnKeys) transaction.put(key, value)
  })
  // Use one timestamp for all reads, because otherwise the TSO requests to the embedded PD would be counted too.
  const readSnapshot = await snapshot()
  return {
    'raw-put': (index) => raw.put(keys[index % keyCount]!, value),
    'raw-get': (index) => raw.get(keys[index % keyCount]!),
    'txn-get': (index) => readSnapshot.get(txnKeys[index % keyCount]!),
    'txn-rmw': (index) =>
      txn(async (transaction) => {
        await transaction.get(txnKeys[index % keyCount]!)
        transaction.put(txnKeys[index % keyCount]!, value)
      }),
  }
}

async function drive(request: Request, callerCount: number, requestCount: number): Promise<void> {
  let next = 0
  const caller = async () => {
    while (next < requestCount) await request(next++)
  }
  await Promise.all(Array.from({ length: callerCount }, caller))
}
