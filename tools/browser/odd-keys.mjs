// odd-keys.mjs PD: writes keys and values that are hard to show: many, large ones, ones that look like HTML, and ones
// that are binary.
import { connect } from '@stratakv/client/grpc'
import { open } from '@stratakv/kv'
import { reportAndWait } from './client-program.mjs'

const hostile = 'html/<img src=x onerror="document.title=1">'
const script = '<script>document.title = 2</script>'
const largeBytes = 10_000_000

const client = await connect({ pd: [process.argv[2]] })
await client.txn((txn) => {
  txn.put(hostile, script)
  txn.put(Uint8Array.of(0xfe, 0, 0x5c), Uint8Array.of(0, 1, 2, 0xff))
})
await client.raw.put('large', new Uint8Array(largeBytes).fill(0x61))
for (const value of ['one', 'two', 'three']) await client.txn((txn) => txn.put('versions', value))
await client.close()

const db = await open(`tikv://${process.argv[2]}`)
await db.transaction(async (tx) => {
  for (let id = 0; id < 120; id++)
    await tx.set(['people', 1000 + id], { id }, id % 10 === 0 ? { ttlMs: 3_600_000 } : {})
})
await db.close()
await reportAndWait({ hostile, script, largeBytes })
