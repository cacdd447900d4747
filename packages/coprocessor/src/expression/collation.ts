import { inflateRawSync } from 'node:zlib'
import { compareBytes } from '@stratakv/core'
import { collationId } from '../codec/field-type.ts'
import { unsupported } from '../errors.ts'
import { collationTables } from '../gen/collation-tables.ts'

/** An order of strings, which are UTF-8 in every character set but `binary`. The order is that of TiDB's index keys. */
export interface Collation {
  /** True for BINARY, VARBINARY and BLOB values, in which every byte is a character. */
  readonly isBinary?: true
  compare(left: Uint8Array, right: Uint8Array): number
  /** Bytes that are equal exactly if the strings are. */
  key(text: Uint8Array): Uint8Array
  /** A number that is equal for the characters that LIKE considers equal. */
  likeClass(codePoint: number): number
}

const bytewise: Collation = { compare: compareBytes, key: (text) => text, likeClass: (codePoint) => codePoint }
const binary: Collation = { ...bytewise, isBinary: true }

function trimmedLength(text: Uint8Array): number {
  let { length } = text
  while (length > 0 && text[length - 1] === 0x20) length--
  return length
}

const padding: Collation = {
  compare(left, right) {
    const leftLength = trimmedLength(left)
    const rightLength = trimmedLength(right)
    for (let at = 0; at < leftLength && at < rightLength; at++)
      if (left[at] !== right[at]) return left[at]! - right[at]!
    return leftLength - rightLength
  },
  key: (text) => text.subarray(0, trimmedLength(text)),
  likeClass: bytewise.likeClass,
}

/** All characters beyond the Basic Multilingual Plane have the same weights, which the tables list at this index. */
const supplementary = 0x10000

/** The weights of code point `c` are `weights[starts[c], starts[c + 1])`. */
interface WeightTable {
  readonly starts: Uint32Array
  readonly weights: Uint16Array
}

/** For each code point, a table has a count and that many weights, each as the difference from the one before it in its position. */
function loadTable(name: keyof typeof collationTables): WeightTable {
  const data = inflateRawSync(Buffer.from(collationTables[name], 'base64'))
  const starts = new Uint32Array(supplementary + 2)
  const weights = new Uint16Array((data.length - supplementary - 1) / 2)
  const previous = new Uint16Array(8)
  for (let codePoint = 0, at = 0, count = 0; codePoint <= supplementary; starts[++codePoint] = count) {
    for (let position = 0, size = data[at++]!; position < size; position++, at += 2) {
      previous[position]! += data.readUInt16BE(at)
      weights[count++] = previous[position]!
    }
  }
  return { starts, weights }
}

class WeightReader {
  readonly #table: WeightTable
  readonly #text: Uint8Array
  readonly #length: number
  #at = 0
  #next = 0
  #end = 0

  constructor(table: WeightTable, text: Uint8Array) {
    this.#table = table
    this.#text = text
    this.#length = trimmedLength(text)
  }

  /** Returns -1 at the end. Like TiDB, it takes the length of a character from its first byte, and checks nothing. */
  read(): number {
    const text = this.#text
    while (this.#next === this.#end) {
      if (this.#at >= this.#length) return -1
      let codePoint = text[this.#at++]!
      if (codePoint >= 0x80) {
        const rest = codePoint < 0xe0 ? 1 : codePoint < 0xf0 ? 2 : 3
        codePoint &= 0x3f >> rest
        for (let count = 0; count < rest; count++) codePoint = (codePoint << 6) | (text[this.#at++]! & 0x3f)
        codePoint = Math.min(codePoint, supplementary)
      }
      this.#next = this.#table.starts[codePoint]!
      this.#end = this.#table.starts[codePoint + 1]!
    }
    return this.#table.weights[this.#next++]!
  }
}

function weighted(
  name: keyof typeof collationTables,
  like: (table: WeightTable) => Collation['likeClass'],
): () => Collation {
  let collation: Collation | undefined
  const create = (table: WeightTable): Collation => ({
    compare(left, right) {
      const a = new WeightReader(table, left)
      const b = new WeightReader(table, right)
      for (;;) {
        const weight = a.read()
        const order = weight - b.read()
        if (order !== 0 || weight < 0) return order
      }
    },

    key(text) {
      const reader = new WeightReader(table, text)
      const weights: number[] = []
      for (let weight = reader.read(); weight >= 0; weight = reader.read()) weights.push(weight)
      return new Uint8Array(Uint16Array.from(weights).buffer)
    },
    likeClass: like(table),
  })

  return () => (collation ??= create(loadTable(name)))
}

const byWeight =
  ({ starts, weights }: WeightTable) =>
  (codePoint: number) =>
    weights[starts[Math.min(codePoint, supplementary)]!]!

/** Characters with the same weights match. Supplementary ones, and those with more than four weights, match only themselves. */
function byWeightList({ starts, weights }: WeightTable): Collation['likeClass'] {
  const classes = new Map<string, number>()
  const cache = new Int32Array(supplementary).fill(-1)
  return (codePoint) => {
    if (codePoint >= supplementary) return codePoint
    if (cache[codePoint] === -1) {
      const list = weights.subarray(starts[codePoint], starts[codePoint + 1])
      const name = list.length > 4 ? `U+${codePoint}` : list.join()
      if (!classes.has(name)) classes.set(name, classes.size)
      cache[codePoint] = classes.get(name)!
    }
    return cache[codePoint]!
  }
}

const generalCi = weighted('utf8mb4_general_ci', byWeight)
const unicodeCi = weighted('utf8mb4_unicode_ci', byWeightList)
const collations: Readonly<Record<number, () => Collation>> = {
  [collationId.gbkChineseCi]: weighted('gbk_chinese_ci', byWeight),
  [collationId.utf8GeneralCi]: generalCi,
  [collationId.utf8mb4GeneralCi]: generalCi,
  [collationId.utf8mb4Bin]: () => padding,
  [collationId.latin1Bin]: () => padding,
  [collationId.binary]: () => binary,
  [collationId.asciiBin]: () => padding,
  [collationId.utf8Bin]: () => padding,
  [collationId.gbkBin]: weighted('gbk_bin', () => bytewise.likeClass),
  [collationId.utf8UnicodeCi]: unicodeCi,
  [collationId.utf8mb4UnicodeCi]: unicodeCi,
}

/**
 * TiDB negates the ID if the cluster has collations enabled, as it does by default. Otherwise all strings are ordered by
 * their bytes, but text still consists of UTF-8 characters.
 */
export function collationOf(id: number): Collation {
  if (id >= 0) return id === collationId.binary ? binary : bytewise
  const collation = collations[-id]
  if (collation === undefined) throw unsupported(`the collation with the ID ${-id}`)
  return collation()
}
