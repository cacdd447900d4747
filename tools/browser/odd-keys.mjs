// odd-keys.mjs PD: writes keys and values that are hard to show: many, large ones, ones that look like HTML, and ones
// that are binary.
import { connect } from '@stratakv/client/grpc'
import { reportAndWait } from './client-program.mjs'

const hostile = 'html/<img src=x onerror="document.title=1">'
const script = '<script>document.title = 2</script>'
const largeBytes = 10_000_000

const client = await connect({ pd: [process.argv[2]] })
await client.raw.batchPut(
  Array.from({ length: 120 }, (_, at) => ({ key: `people/${1000 + at}`, value: `{"id":${at}}` })),
)
await client.raw.put(hostile, script)
await client.raw.put(Uint8Array.of(0xfe, 0, 0x5c), Uint8Array.of(0, 1, 2, 0xff))
await client.raw.put('large', new Uint8Array(largeBytes).fill(0x61))
for (const value of ['one', 'two', 'three']) await client.txn((txn) => txn.put('versions', value))
await client.close()
await reportAndWait({ hostile, script, largeBytes })
