// slow-reads.mjs PD SECONDS: reads keys for that long, pausing between reads like a lightly loaded service.
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@stratakv/client/grpc'

const [, , pd, seconds] = process.argv
const pauseMs = 20

const client = await connect({ pd: [pd] })
const keys = Array.from({ length: 100 }, (_, index) => `orders/${index}`)
for (const key of keys) await client.raw.put(key, 'an order')
const end = Date.now() + Number(seconds) * 1000
for (let round = 0; Date.now() < end; round++) {
  await client.raw.get(keys[round % keys.length])
  await sleep(pauseMs)
}
await client.close()
