// hot-range.mjs PD: divides the keys below heat/ into ranges with one letter each, and writes for some seconds. heat/k gets most of it.
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@stratakv/client/grpc'

const pd = process.argv[2]
const letters = [...'efghijklmnop']
const writeMs = 8000
const pauseMs = 20
const hot = new Uint8Array(16 * 1024)
const cold = new Uint8Array(64)

const hexOf = (text) => Buffer.from(text).toString('hex')
const { regions } = await (await fetch(`http://${pd}/pd/api/v1/regions`)).json()
const last = regions.find(({ end_key: endKey }) => endKey === '')
const split = {
  name: 'split-region',
  region_id: last.id,
  policy: 'usekey',
  keys: letters.map((each) => hexOf(`heat/${each}`)),
}
const response = await fetch(`http://${pd}/pd/api/v1/operators`, {
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(split),
})
if (!response.ok) throw new Error(await response.text())

const client = await connect({ pd: [pd] })
const end = Date.now() + writeMs
for (let round = 0; Date.now() < end; round++) {
  await Promise.all(letters.map((each) => client.raw.put(`heat/${each}${round % 100}`, each === 'k' ? hot : cold)))
  // The hot range needs more traffic than the others, not much of it.
  await sleep(pauseMs)
}
await client.close()
