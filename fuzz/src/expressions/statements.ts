import {
  concatBytes,
  KiB,
  MiB,
  type Random,
  randomBelow,
  randomFraction,
  seededRandom,
  systemClock,
} from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import { DAGRequest, Executor, Expr, FieldType } from '@stratakv/proto/tipb'
import { DatumWriter } from '../../../packages/coprocessor/src/codec/datum-writer.ts'
import { jsonArray, jsonLiteral } from '../../../packages/coprocessor/src/codec/json.ts'
import { CoprocessorError } from '../../../packages/coprocessor/src/errors.ts'
import { Evaluation } from '../../../packages/coprocessor/src/expression/evaluation.ts'
import { exprType } from '../../../packages/coprocessor/src/expression/expr-type.ts'
import type { ScalarType } from '../../../packages/coprocessor/src/expression/operand.ts'
import { scalarFunctions } from '../../../packages/coprocessor/src/functions/function-table.ts'
import { type SignatureName, signatures } from '../../../packages/coprocessor/src/functions/signatures.ts'
import {
  aggregate,
  column,
  hashAgg,
  int,
  row,
  select,
  text,
  where,
} from '../../../packages/coprocessor/test/support/requests.ts'

/** `size` is the value of a number, the repetitions in a text, or how often a call repeats its last two arguments. */
type Term = { readonly type: ScalarType; readonly size: number } & (
  | { readonly kind: 'column' | 'number' }
  | { readonly kind: 'text'; readonly shape: keyof typeof shapes }
  | { readonly kind: 'call'; readonly name: SignatureName; readonly args: readonly Term[] }
)

/** What the search mutates. It is plain JSON. */
export interface Statement {
  readonly term: Term
  readonly executor: (typeof executors)[number]
  /** How often the executor has the term. */
  readonly width: number
  readonly table: number
  readonly collation: number
}

const executors = ['selection', 'projection', 'top-n', 'group-by', 'max'] as const
const collations = [28, 45, 46, 63, 224]
const list = (count: number, item: (at: number) => unknown) => Array.from({ length: count }, (_, at) => item(at)).join()
/** Texts that make parsers, collations and searches work. */
const shapes = {
  letters: (n: number) => 'a'.repeat(n),
  spaces: (n: number) => ' '.repeat(n),
  innerSpaces: (n: number) => `1${' '.repeat(n)}x`,
  digits: (n: number) => '1'.repeat(n),
  ligatures: (n: number) => '\ufdfa'.repeat(n),
  dateParts: (n: number) => `2020${'-1'.repeat(n)}`,
  dateSeparators: (n: number) => `2020-01-01${'.'.repeat(n)}x`,
  dateSpaces: (n: number) => `2020-01-01 10:20:30${' '.repeat(n)}x`,
  dateFraction: (n: number) => `2020-01-01 10:20:30.${'1'.repeat(n)}`,
  dateFormat: (n: number) => '%X'.repeat(n),
  like: (n: number) => `%${'a'.repeat(n)}b%`,
  wildcards: (n: number) => '%a_'.repeat(n),
  regexp: (n: number) => '(a*b|[B-\u{1e900}]{9})'.repeat(n),
  pathDescendants: (n: number) => `$${'**[0]'.repeat(n)}`,
  pathElements: (n: number) => `$${'[0]'.repeat(n)}`,
  pathSpaces: (n: number) => `$[last${' '.repeat(n)}]`,
  jsonZeros: (n: number) => `[${'0,'.repeat(n)}0]`,
  jsonArrays: (n: number) => `[${list(n >> 2, (at) => `[${at}]`)}]`,
  jsonMembers: (n: number) => `{${list(n >> 2, (at) => `"${at}":{}`)}}`,
  jsonNested: (n: number) => '['.repeat(n) + ']'.repeat(n),
  jsonEscapes: (n: number) => `"${'\\n'.repeat(n)}"`,
}
const shapeNames = Object.keys(shapes) as (keyof typeof shapes)[]
/** The column type, and the cast to it. */
const types: Readonly<Record<ScalarType, readonly [number, SignatureName]>> = {
  int: [8, 'CastStringAsInt'],
  real: [5, 'CastStringAsReal'],
  decimal: [246, 'CastStringAsDecimal'],
  string: [253, 'CastStringAsString'],
  time: [7, 'CastStringAsTime'],
  duration: [11, 'CastStringAsDuration'],
  json: [245, 'CastStringAsJson'],
}
const parseToJson = 1 << 18
/** Truncation, overflow and division by zero are warnings. */
const queryFlags = 2 + 64 + 256
const maxPlanBytes = MiB(8)

/** Rows have an integer, a text and a document. Any client can store one like the last, whose elements overlap. */
export const tables = [
  { rowCount: 500, bytes: 20 },
  { rowCount: 30, bytes: KiB(4) },
  { rowCount: 4, bytes: KiB(100) },
  { rowCount: 1, bytes: MiB(3) },
  { rowCount: 1, bytes: 200, overlaps: true },
].map(({ rowCount, bytes, overlaps }, table) => {
  let document = jsonArray(Array(Math.floor(bytes / 5)).fill(jsonLiteral(null)))
  for (let depth = 0; overlaps && depth < 40; depth++) {
    document = jsonArray([document, jsonLiteral(null)])
    // The second entry becomes a copy of the first.
    document.payload.copyWithin(13, 8, 13)
  }
  const writer = new DatumWriter()
  writer.int(3)
  writer.json(document)
  return Array.from({ length: rowCount }, (_, id) => {
    const { key, value } = row(table, id, id, `${id}`.padStart(bytes, 'a'))
    return { key, value: concatBytes(value, writer.view()) }
  })
})

const evaluation = new Evaluation(
  { clock: systemClock(), random: seededRandom(1), dialect: '6.5' },
  DAGRequest.create(),
)

/** Each function with each small number of arguments. It is asked for their types, so a new function needs no entry here. */
const overloads = (Object.keys(signatures) as SignatureName[]).flatMap((name) => {
  const { arity, result, compile } = scalarFunctions.get(signatures[name])!
  const accepts = (count: number, position: number, type: ScalarType) => {
    const field = FieldType.create({ tp: types[result][0] })
    const operand = { field, isConstant: false, get: () => null, write() {} }
    const args = Array.from({ length: count }, (_, at) => ({
      ...operand,
      type: at === position ? type : ('null' as const),
    }))
    try {
      return compile({ args, field, metadata: new Uint8Array(), evaluation }) !== undefined
    } catch (error) {
      if (error instanceof CoprocessorError) return false
      throw error
    }
  }
  const typesAt = (count: number, at: number) =>
    (Object.keys(types) as ScalarType[]).filter((type) => accepts(count, at, type))
  return [0, 1, 2, 3]
    .filter((count) => count >= arity[0] && count <= arity[1])
    .map((count) => ({ name, result, argTypes: Array.from({ length: count }, (_, at) => typesAt(count, at)) }))
    .filter(({ argTypes }) => argTypes.every(({ length }) => length > 0))
})
type Overload = (typeof overloads)[number]

export class StatementGenerator {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  pick<T>(choices: readonly T[]): T {
    return choices[randomBelow(this.#random, choices.length)]!
  }

  create(): Statement {
    return {
      term: this.#call(overloads, 2),
      executor: this.pick(executors),
      width: this.#oneIn(5) ? this.#size(5000) : 1,
      table: randomBelow(this.#random, tables.length),
      collation: this.pick(collations),
    }
  }

  mutate(statement: Statement): Statement {
    if (this.#oneIn(6)) return { ...statement, width: this.#scale(statement.width) }
    if (!this.#oneIn(4)) return { ...statement, term: this.#mutateTerm(statement.term) }
    const field = this.pick(['executor', 'width', 'table', 'collation'] as const)
    return { ...statement, [field]: this.create()[field] }
  }

  #mutateTerm(term: Term): Term {
    if (term.kind === 'call' && term.args.length > 0 && !this.#oneIn(4)) {
      const at = randomBelow(this.#random, term.args.length)
      return { ...term, args: term.args.with(at, this.#mutateTerm(term.args[at]!)) }
    }
    if (!this.#oneIn(3)) return { ...term, size: this.#scale(term.size) }
    const other = this.#term(term.type, 2)
    if (other.kind !== 'call') return other
    return { ...other, args: other.args.map((arg) => (arg.type === term.type && this.#oneIn(2) ? term : arg)) }
  }

  #term(type: ScalarType, depth: number): Term {
    if (depth > 0 && this.#oneIn(3))
      return this.#call(
        overloads.filter(({ result }) => result === type),
        depth,
      )
    if (this.#oneIn(4)) return { kind: 'column', type, size: 1 }
    if (type !== 'string' && type !== 'json' && this.#oneIn(2))
      return { kind: 'number', type, size: this.#size(MiB(16)) }
    const shape = this.pick(shapeNames.filter((name) => type !== 'json' || name.startsWith('json')))
    return { kind: 'text', type, shape, size: this.#size(this.#oneIn(8) ? MiB(2) : KiB(32)) }
  }

  /** Prefers the functions of strings and documents, which are a minority. */
  #call(choices: readonly Overload[], depth: number): Term {
    const preferred = choices.filter(({ argTypes }) => ['string', 'json'].includes(argTypes[0]?.join() ?? ''))
    const { name, result, argTypes } = this.pick(preferred.length > 0 && this.#oneIn(2) ? preferred : choices)
    const args = argTypes.map((accepted) => this.#term(this.pick(accepted), depth - 1))
    return { kind: 'call', type: result, name, args, size: this.#oneIn(3) ? this.#size(20_000) : 1 }
  }

  #oneIn(count: number): boolean {
    return randomBelow(this.#random, count) === 0
  }

  /** Every order of magnitude is equally likely. */
  #size(max: number): number {
    return Math.floor(max ** randomFraction(this.#random))
  }

  #scale(size: number): number {
    return Math.min(Math.ceil(size * this.pick([0.3, 0.8, 1.2, 1.5, 2, 4, 16])), MiB(16))
  }
}

/** Repeats the expressions as often as asked, or as fits in a plan. */
function repeated(exprs: readonly Expr[], count: number): Uint8Array[] {
  const encoded = exprs.map(Expr.encode)
  const bytes = encoded.reduce((sum, { length }) => sum + length, 1)
  return Array(Math.min(count, Math.ceil(maxPlanBytes / bytes)))
    .fill(encoded)
    .flat()
}

function exprOf(term: Term, collation: number): Expr {
  const fieldOf = (type: ScalarType) =>
    FieldType.create({
      tp: types[type][0],
      flag: parseToJson,
      flen: -1,
      decimal: -1,
      collate: -collation,
      charset: collation === 28 ? 'gbk' : 'utf8mb4',
    })
  const fieldType = fieldOf(term.type)
  const call = (name: SignatureName, children: Uint8Array[]) =>
    Expr.create({ tp: exprType.scalarFunc, sig: signatures[name], fieldType, children })
  const cast = (expr: Expr, from: ScalarType) =>
    from === term.type ? { ...expr, fieldType } : call(types[term.type][1], [Expr.encode(expr)])

  if (term.kind === 'call') {
    const args = term.args.map((arg) => exprOf(arg, collation))
    const isVariadic = scalarFunctions.get(signatures[term.name])!.arity[1] === Infinity
    return call(term.name, [
      ...args.map(Expr.encode),
      ...(isVariadic ? repeated(args.slice(1).slice(-2), term.size - 1) : []),
    ])
  }
  if (term.kind === 'text')
    return cast(text(shapes[term.shape](Math.min(term.size, MiB(2))).slice(0, maxPlanBytes)), 'string')
  if (term.kind === 'number') return cast(int(term.size), 'int')
  if (term.type === 'string' || term.type === 'json') return column(term.type === 'string' ? 1 : 2, fieldType)
  return cast(column(0), 'int')
}

export function requestOf({ term, executor, width, table, collation }: Statement): Request {
  const expr = exprOf(term, collation)
  const exprs = repeated([expr], width).map(() => expr)
  const build = {
    selection: () => where(...exprs),
    projection: () => Executor.create({ tp: 11, projection: { exprs } }),
    'top-n': () => Executor.create({ tp: 4, topN: { orderBy: exprs.map(() => ({ expr, desc: true })), limit: 100n } }),
    'group-by': () => hashAgg({ groupBy: [...exprs, column(0)] }),
    max: () => hashAgg({ aggFunc: exprs.fill(aggregate(exprType.max, expr, expr.fieldType)) }),
  }
  return select({
    tableId: table,
    columns: [{ tp: 8 }, { tp: 253 }, { tp: 245 }],
    flags: queryFlags,
    timeZoneName: 'Europe/Berlin',
    executors: [build[executor]()],
    outputOffsets: exprs.map((_, at) => (executor === 'selection' || executor === 'top-n' ? at % 3 : at)),
  })
}
