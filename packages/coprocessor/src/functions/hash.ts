import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { asBuffer, bytesOf } from '../codec/text.ts'
import { mysqlError } from '../errors.ts'
import { type Call, type FunctionFamily, strict } from './scalar-function.ts'

function digest(algorithm: 'md5' | 'sha1') {
  return strict(['string'], 'string', (bytes) => bytesOf(createHash(algorithm).update(bytes).digest('hex')))
}

/** From the start of the Gregorian calendar to 1970, in units of 100 ns. */
const uuidEpoch = 122_192_928_000_000_000n

/** Version 1 of RFC 4122, which `UUID_TO_BIN` can reorder by time. The clock sequence and the node are random. */
function uuid({ evaluation }: Call): Uint8Array {
  const { random } = evaluation.deps
  const time = (uuidEpoch + BigInt(Math.floor(evaluation.unixMs())) * 10_000n).toString(16).padStart(15, '0')
  const hex = (bits: number, digits: number) => (bits >>> 0).toString(16).padStart(digits, '0')
  const [high, low] = [random.uint32(), random.uint32()]
  const sequence = hex(0x8000 | (high >>> 18), 4)
  const node = hex(0x100 | (high & 0xffff), 4) + hex(low, 8)
  return bytesOf(`${time.slice(7)}-${time.slice(3, 7)}-1${time.slice(0, 3)}-${sequence}-${node}`)
}

export const hashFunctions = {
  MD5: digest('md5'),
  SHA1: digest('sha1'),
  CRC32: strict(['string'], 'int', (bytes) => crc32(bytes)),
  UncompressedLength: strict(['string'], 'int', (bytes, { evaluation }) => {
    if (bytes.length > 4) return asBuffer(bytes).readUInt32LE()
    if (bytes.length > 0) evaluation.warn(mysqlError.zlibData, 'ZLIB: Input data corrupted')
    return 0
  }),
  UUID: strict([], 'string', uuid),
} satisfies FunctionFamily
