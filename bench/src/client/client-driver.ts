// Load generator that uses @stratakv/client. It has the same operations, keys and metrics as the client-go driver in
// bench/go-kv, and prints the metrics as one JSON object at the end. Without --address, it opens an embedded node on
// --data-dir and calls it in process.
import { parseArgs } from 'node:util'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { noTelemetry, seededRandom, systemClock, type Telemetry } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { batchKeyCount, keyOf, type Operation } from './operations.ts'

const { values } = parseArgs({
  options: {
    address: { type: 'string' },
    'data-dir': { type: 'string' },
    operation: { type: 'string' },
    callers: { type: 'string', default: '32' },
    duration: { type: 'string', default: '5000' },
    warmup: { type: 'string', default: '0' },
    records: { type: 'string', default: '10000' },
    'value-size': { type: 'string', default: '1024' },
    seed: { type: 'string', default: '1' },
  },
})
const callerCount = Number(values.callers)
const recordCount = Number(values.records)
const valueBytes = Number(values['value-size'])
const operation = values.operation as Operation
const clock = systemClock()
const batches = { count: 0, sum: 0 }

/** Records only the sizes of BatchCommands messages. */
function batchTelemetry(): Telemetry {
  const none = noTelemetry()
  return {
    ...none,
    histogram: (definition) =>
      definition.name === 'tikv_client_batch_requests'
        ? {
            observe(size) {
              batches.count++
              batches.sum += size
            },
          }
        : none.histogram(definition),
  }
}

type Client = Pick<TikvClient, 'raw' | 'txn'> & { close(): Promise<void> }

async function open(): Promise<Client> {
  if (values.address !== undefined) {
    return connect({ pd: [values.address], telemetry: batchTelemetry() })
  }
  return StorageNode.open({ dataDir: values['data-dir']!, config: { 'storage.api-version': 1 } })
}

/**
 * Returns a function that runs the selected operation once. Reads throw if a key is not found or a value has the wrong
 * length.
 */
function createOperation(client: Client): (index: number, value: Uint8Array) => Promise<void> {
  const { raw } = client
  const checkSize = (found: Uint8Array | undefined) => {
    if (found?.length !== valueBytes) throw new Error(`read a value of ${found?.length} bytes, expected ${valueBytes}`)
  }
  switch (operation) {
    case 'load':
    case 'raw-put':
      return (index, value) => raw.put(keyOf(index), value)
    case 'raw-get':
      return async (index) => checkSize(await raw.get(keyOf(index)))
    case 'raw-batch-get':
      return async (index) => {
        const keys = Array.from({ length: batchKeyCount }, (_, offset) => keyOf((index + offset) % recordCount))
        for (const found of await raw.batchGet(keys)) checkSize(found)
      }
    case 'txn-load':
      return (index, value) => client.txn((txn) => txn.put(keyOf(index), value))
    case 'txn-two':
      return (index, value) =>
        client.txn((txn) => {
          txn.put(keyOf(index), value)
          txn.put(keyOf((index + recordCount / 2) % recordCount), value)
        })
  }
}

/** Keeps `callerCount` operations in flight until the duration has elapsed, or all records are loaded. */
async function drive(run: (index: number, value: Uint8Array) => Promise<void>, durationMs: number) {
  const isLoad = operation === 'load' || operation === 'txn-load'
  const startedAt = clock.now()
  const latencies: number[] = []
  let next = 0
  const runCaller = async (callerIndex: number) => {
    const random = seededRandom(Number(values.seed) * 1_000_003 + callerIndex)
    const value = Uint8Array.from({ length: valueBytes }, () => random.uint32() & 0xff)
    for (;;) {
      const index = isLoad ? next++ : random.uint32() % recordCount
      if (isLoad ? index >= recordCount : clock.now() - startedAt >= durationMs) return
      const beganAt = clock.now()
      await run(index, value)
      latencies.push(clock.now() - beganAt)
    }
  }
  const cpuBefore = process.cpuUsage()
  await Promise.all(Array.from({ length: callerCount }, (_, callerIndex) => runCaller(callerIndex)))
  const cpu = process.cpuUsage(cpuBefore)
  const elapsedMs = clock.now() - startedAt
  latencies.sort((left, right) => left - right)
  return {
    opsPerSecond: (latencies.length / elapsedMs) * 1000,
    operations: latencies.length,
    retries: 0,
    p50Ms: latencies[Math.floor(latencies.length / 2)] ?? 0,
    p99Ms: latencies[Math.floor(latencies.length * 0.99)] ?? 0,
    cpuSeconds: (cpu.user + cpu.system) / 1e6,
  }
}

const client = await open()
try {
  const run = createOperation(client)
  if (Number(values.warmup) > 0) await drive(run, Number(values.warmup))
  const result = await drive(run, Number(values.duration))
  console.log(JSON.stringify({ ...result, meanBatchSize: batches.count === 0 ? 0 : batches.sum / batches.count }))
} finally {
  await client.close()
}
