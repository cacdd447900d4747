/**
 * A plugin for `stratakv server --plugin`. It appends each DAG request to the file named by `RECORDED_REQUESTS`, with the
 * pairs that it could read and the rows that it returned, before it sends the response.
 */
import { appendFileSync } from 'node:fs'
import type { Request, Response } from '@stratakv/proto/coprocessor'
import { ScanRequest, type ScanResponse } from '@stratakv/proto/kvrpcpb'
import { SelectResponse } from '@stratakv/proto/tipb'
import { type CommandHandler, defineModule } from '@stratakv/server'
import type { RecordedRequest } from './recording.ts'

const dagRequestType = 103
const maxPairCount = 100_000

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

async function record(request: Request, response: Response, scan: (request: ScanRequest) => Promise<ScanResponse>) {
  const { context, tp, data, ranges, startTs, pagingSize } = request
  if (tp !== dagRequestType || pagingSize > 0 || response.regionError || response.locked || response.otherError) return
  const pairs: [string, string][] = []
  for (const { start, end } of ranges) {
    const scanned = await scan(
      ScanRequest.create({ context, startKey: start, endKey: end, version: startTs, limit: maxPairCount }),
    )
    if (scanned.regionError || scanned.error || scanned.pairs.some(({ error }) => error)) return
    for (const { key, value } of scanned.pairs) pairs.push([hex(key), hex(value)])
  }
  const { chunks } = SelectResponse.decode(response.data)
  const recorded: RecordedRequest = {
    tp,
    data: hex(data),
    ranges: ranges.map(({ start, end }) => [hex(start), hex(end)]),
    pairs,
    rows: chunks.map(({ rowsData }) => hex(rowsData)).join(''),
  }
  appendFileSync(process.env.RECORDED_REQUESTS!, `${JSON.stringify(recorded)}\n`)
}

const recorder = defineModule({
  name: 'request-recorder',
  setup({ intercept }) {
    let kvScan: CommandHandler<ScanRequest, ScanResponse>
    intercept({
      kvScan(next) {
        kvScan = next
        return next
      },
      coprocessor: (next) => async (request, call) => {
        const response = await next(request, call)
        await record(request, response, async (scan) => kvScan(scan, call))
        return response
      },
    })
  },
})

export default { modules: [recorder] }
