// locked-keys.mjs PD: two transactions have a deadlock. Then one keeps a lock, and two others are queued behind it
// until the input ends.
import { connect } from '@stratakv/client/grpc'
import { reportAndWait } from './client-program.mjs'

const key = 'accounts/<b>bold</b>'
const client = await connect({ pd: [process.argv[2]] })
const begin = () => client.begin({ mode: 'pessimistic' })
const [first, second, third, left, right] = await Promise.all([begin(), begin(), begin(), begin(), begin()])

await left.lock(['left'])
await right.lock(['right'])
// One of the two gets a deadlock error.
await Promise.allSettled([
  left.lock(['right'], { lockWaitTimeoutMs: 5000 }),
  right.lock(['left'], { lockWaitTimeoutMs: 5000 }),
])

await first.lock([key])
await second.lock(['accounts/2'])
const waits = [
  second.lock([key], { lockWaitTimeoutMs: 120_000 }),
  third.lock(['accounts/2'], { lockWaitTimeoutMs: 120_000 }),
]
const ended = Promise.allSettled(waits)
await reportAndWait({ key, firstTs: String(first.startTs) })
await Promise.allSettled([first, second, third, left, right].map((txn) => txn.rollback()))
await ended
await client.close()
