// The busy tenant of `bench tenants`. It runs until its parent kills it, or for at most `maxDurationMs`.
import { randomBytes } from 'node:crypto'
import { connect } from '@stratakv/client/grpc'

const [pd, workload] = process.argv.slice(2) as [string, 'import' | 'scans' | 'batch-writers']
const maxDurationMs = 600_000
setTimeout(() => process.exit(1), maxDurationMs)
process.on('disconnect', () => process.exit())

const client = await connect({ pd: [pd], keyspace: 'busy' })
const randomPair = (valueBytes: number) => ({ key: randomBytes(8).toString('hex'), value: randomBytes(valueBytes) })
let pairCount = 0
process.on('message', () => process.send!(pairCount))

function* randomPairs(count: number, valueBytes: number) {
  for (let index = 0; index < count; index++) yield randomPair(valueBytes)
}

const workloads = {
  import: {
    callerCount: 1,
    run: () => client.import(randomPairs(20_000, 256)),
  },
  scans: {
    callerCount: 16,
    async run() {
      for await (const _ of (await client.snapshot()).scan({})) pairCount++
      return 0
    },
  },
  'batch-writers': {
    callerCount: 64,
    async run() {
      await client.raw.batchPut([...randomPairs(64, 256)])
      return 64
    },
  },
}
if (workload === 'scans') await client.import(randomPairs(20_000, 256))
process.send!('ready')
const { callerCount, run } = workloads[workload]
await Promise.all(
  Array.from({ length: callerCount }, async () => {
    for (;;) {
      const count = await run()
      pairCount += count
    }
  }),
)
