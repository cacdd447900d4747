import { concatBytes } from '@stratakv/core'
import { AnalyzeColumnsResp, SelectResponse } from '@stratakv/proto/tipb'
import { describe, expect, it } from 'vitest'
import { describeDatums, resultValues } from './support/datums.ts'
import { readRecordings, runOnPairs } from './support/recording.ts'

// COPROCESSOR_REQUESTS names another file of the same format.
const recordings = readRecordings(process.env.COPROCESSOR_REQUESTS)

describe('requests that TiDB v6.1.0 has sent', () => {
  it(`gives the expected rows for all ${recordings.length}`, async () => {
    expect(recordings.length).toBeGreaterThan(100)
    for (const { sql, request, pairs, rows } of recordings) {
      const { data } = await runOnPairs(request, pairs)
      if (request.tp !== 103) {
        // The samples of ANALYZE are random.
        expect(AnalyzeColumnsResp.decode(data).rowCollector?.count, sql).toBe(pairs.length)
        continue
      }
      const { encodeType, chunks } = SelectResponse.decode(data)
      if (encodeType === 0) expect.soft(resultValues(data), sql).toEqual(describeDatums(rows))
      else expect.soft(concatBytes(...chunks.map(({ rowsData }) => rowsData)), sql).toEqual(rows)
    }
  })
})
