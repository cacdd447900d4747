import assert from 'node:assert/strict'
import { charsetOf, collations, quote } from './column-types.ts'
import { makeRepeatable } from './oracles.ts'
import { pushedOperators } from './outcome.ts'
import type { SqlSession } from './sql-session.ts'
import { check, type TidbSuite } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import { TidbServer } from './tidb-server.ts'

/** Follows each character, so that a space is not removed as padding. */
const suffix = '.'
const runLength = 256
/** TiDB accepts the whole Basic Multilingual Plane in all other character sets, even in latin1. */
const characterCounts: Readonly<Record<string, number>> = { ascii: 128, gbk: 21_999 }
const supplementaryCollations = collations.filter((collation) => collation.startsWith('utf8mb4'))

type Pair = readonly [string, string]

/**
 * Sorts the characters of each collation by TiDB's `WEIGHT_STRING`, and stores each next to its successor. If the store
 * compares all of these pairs as TiDB does, it orders all characters as TiDB does.
 */
export const collationsSuite: TidbSuite = {
  name: 'collations',
  summary: 'every code point in every collation: comparisons and LIKE in the store, against the same in TiDB',
  isDefault: false,
  async run({ binary, reporter }) {
    const pairs = await readPairs(binary)
    const cluster = await TidbCluster.start({ binary, apiVersion: 2, nodeCount: 1 })
    try {
      await makeRepeatable(cluster.tidb)
      const session = await cluster.tidb.connect()
      await loadPairs(session, pairs)
      for (const [collation, { length }] of pairs) {
        await check(reporter, `collations/${collation}`, async () => {
          const [a, b] = [`a_${collation}`, `b_${collation}`]
          const counts = await compare(session, 'pairs', [`${a} < ${b}`, `${a} = ${b}`, `${a} LIKE ${b}`], a)
          assert.equal(counts[0]! + counts[1]!, length, 'pairs that are in the order of their weights')
          return `${length} pairs: ${counts[0]} less, ${counts[1]} equal, ${counts[2]} match with LIKE`
        })
      }
      await loadSupplementaryPlanes(session)
      for (const collation of supplementaryCollations) {
        await check(reporter, `collations/${collation}/supplementary`, async () => {
          const run = (character: string) => `'${character.repeat(runLength)}'`
          const others = [run('\u{10000}'), run('\u{80000}'), run('\ufffd')]
          const conditions = others.flatMap((other) => ['<', '=', 'LIKE'].map((op) => `${collation} ${op} ${other}`))
          const counts = await compare(session, 'runs', [...conditions, `${collation} LIKE ${run('_')}`], collation)
          return `runs of ${runLength} code points, of which ${counts[1]} equal a run of U+10000`
        })
      }
    } finally {
      await cluster.remove()
    }
  },
}

function literal(text: string | undefined): string {
  return text === undefined ? 'NULL' : quote(text)
}

async function insert(session: SqlSession, table: string, rows: readonly string[], batchSize: number): Promise<void> {
  for (let start = 0; start < rows.length; start += batchSize)
    await session.execute(`INSERT INTO ${table} VALUES (${rows.slice(start, start + batchSize).join('), (')})`)
}

/** Reads the weights of the Basic Multilingual Plane from a TiDB on unistore. */
async function readPairs(binary: string): Promise<Map<string, Pair[]>> {
  const server = await TidbServer.start({ binary })
  try {
    const session = await server.connect()
    const codePoints = Array.from({ length: 0x10000 }, (_, code) => code).filter(
      (code) => code < 0xd800 || code > 0xdfff,
    )
    const columns = collations.map((collation) => columnOf(`c_${collation}`, 4, collation))
    // Without strict mode, a character that a character set lacks is stored as a question mark.
    await session.execute(`CREATE TABLE characters (code INT PRIMARY KEY, ${columns.join(', ')})`, "SET sql_mode = ''")
    const textOf = (code: number) => String.fromCodePoint(code) + suffix
    const rows = codePoints.map((code) => [code, ...collations.map(() => literal(textOf(code)))].join(', '))
    await insert(session, 'characters', rows, 2000)
    const pairs = new Map<string, Pair[]>()
    for (const collation of collations) {
      const column = `c_${collation}`
      const stored = await session.query(`SELECT code, ${column}, HEX(WEIGHT_STRING(${column})) FROM characters`)
      const weights = stored
        .filter(([code, text]) => text === textOf(Number(code)))
        .map(([, text, weight]): Pair => [text!, weight!])
      const count = characterCounts[charsetOf(collation)] ?? codePoints.length
      assert.equal(weights.length, count, `the number of characters in ${collation}`)
      pairs.set(collation, pairsOf(collation, weights))
    }
    return pairs
  } finally {
    await server.remove()
  }
}

/** @param weights each string with its weight string in hex */
function pairsOf(collation: string, weights: readonly Pair[]): Pair[] {
  const sorted = weights.toSorted(([, a], [, b]) => (a < b ? -1 : Number(a > b)))
  const neighbors = sorted.slice(1).map(([text], index): Pair => [sorted[index]![0], text])
  return collation.endsWith('unicode_ci') ? [...neighbors, ...expansionsOf(weights)] : neighbors
}

/** Pairs each character that has several weights, such as ß, with characters that have one of them each, such as ss. */
function expansionsOf(weights: readonly Pair[]): Pair[] {
  const characters = weights.map(([text, weight]) => ({ text, units: weight.match(/.{4}/g)!.slice(0, -1) }))
  const byUnit = new Map(
    characters.filter(({ units }) => units.length === 1).map(({ text, units }) => [units[0], text[0]]),
  )
  return characters
    .filter(({ units }) => units.length !== 1 && units.every((unit) => byUnit.has(unit)))
    .map(({ text, units }) => [text, units.map((unit) => byUnit.get(unit)).join('') + suffix])
}

function columnOf(name: string, length: number, collation: string): string {
  return `${name} VARCHAR(${length}) CHARACTER SET ${charsetOf(collation)} COLLATE ${collation}`
}

async function loadPairs(session: SqlSession, pairs: ReadonlyMap<string, readonly Pair[]>): Promise<void> {
  const columns = [...pairs.keys()].flatMap((each) => [
    columnOf(`a_${each}`, 20, each),
    columnOf(`b_${each}`, 20, each),
  ])
  await session.execute(`CREATE TABLE pairs (id INT PRIMARY KEY, ${columns.join(', ')})`)
  const lists = [...pairs.values()]
  const rows = Array.from({ length: Math.max(...lists.map(({ length }) => length)) }, (_, id) =>
    [id, ...lists.flatMap((list) => [literal(list[id]?.[0]), literal(list[id]?.[1])])].join(', '),
  )
  await insert(session, 'pairs', rows, 1000)
}

/**
 * The case-insensitive collations give one weight to all supplementary characters, so a run equals another only if
 * each of its characters has that weight. In `utf8mb4_bin`, only the first character of a run decides its order.
 */
async function loadSupplementaryPlanes(session: SqlSession): Promise<void> {
  const columns = supplementaryCollations.map((collation) => columnOf(collation, runLength, collation))
  await session.execute(`CREATE TABLE runs (id INT PRIMARY KEY, ${columns.join(', ')})`)
  const rows = Array.from({ length: 0x100000 / runLength }, (_, id) => {
    const run = String.fromCodePoint(...Array.from({ length: runLength }, (_, at) => 0x10000 + id * runLength + at))
    return [id, ...supplementaryCollations.map(() => `'${run}'`)].join(', ')
  })
  await insert(session, 'runs', rows, 128)
}

/**
 * Evaluates each condition in TiDB, as a result column, and in the store, as a filter.
 *
 * @returns the number of rows for which each condition is true
 */
async function compare(session: SqlSession, table: string, conditions: readonly string[], column: string) {
  const inTidb = await session.query(`SELECT id, ${conditions.join(', ')} FROM ${table}`)
  const counts: number[] = []
  for (const [index, condition] of conditions.entries()) {
    const sql = `SELECT id FROM ${table} WHERE ${condition}`
    const name = condition.slice(0, 60)
    assert((await pushedOperators(session, sql)).has('Selection'), `${name} is not pushed down`)
    const inStore = new Set((await session.query(sql)).flat())
    const wrong = inTidb.filter((row) => inStore.has(row[0]!) !== (row[1 + index] === '1'))
    if (wrong.length > 0) {
      const example = await session.value(`SELECT HEX(LEFT(${column}, 4)) FROM ${table} WHERE id = ${wrong[0]![0]}`)
      assert.fail(`${name} differs in ${wrong.length} rows, first for the bytes ${example}`)
    }
    counts.push(inStore.size)
  }
  return counts
}
