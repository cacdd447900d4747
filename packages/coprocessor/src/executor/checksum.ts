import { type Checksum, concatBytes, emptyBytes, equalBytes } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import { ChecksumRequest, ChecksumResponse } from '@stratakv/proto/tipb'
import type { Pair } from '../codec/pair.ts'
import { malformed, unsupported } from '../errors.ts'
import type { Task } from './scan-loop.ts'

/** The only value of tipb's `ChecksumAlgorithm`. */
const crc64Xor = 0

/** A checksum request: the XOR of the CRC-64 of each key and its value, as in TiKV's `coprocessor/checksum.rs`. */
export function checksumTask({ data, ranges }: Request, crc: Checksum): Task {
  const { startTsFallback, algorithm, rule } = ChecksumRequest.decode(data)
  if (algorithm !== crc64Xor) throw unsupported(`the checksum algorithm ${algorithm}`)
  // After a restore into a table with another ID, the checksum is that of the keys with their old prefix.
  const { oldPrefix = emptyBytes, newPrefix = emptyBytes } = rule ?? {}

  return {
    kind: 'checksum_table',
    startTs: startTsFallback,
    ranges,
    reverse: false,
    *run(loop) {
      let checksum = 0n
      let totalBytes = 0
      const visit = ({ key, value }: Pair) => {
        if (!equalBytes(key.subarray(0, newPrefix.length), newPrefix)) throw malformed('a key lacks the new prefix')
        const pair = concatBytes(oldPrefix, key.subarray(newPrefix.length), value)
        checksum ^= crc.crc64(pair)
        totalBytes += pair.length
        return true
      }

      yield* loop.run({ visit, workPerPair: 50 + oldPrefix.length })
      return { data: ChecksumResponse.encode({ checksum, totalKvs: loop.pairCount, totalBytes }) }
    },
  }
}
