import { MiB } from '@stratakv/core'
import type { Aggregation, FieldType } from '@stratakv/proto/tipb'
import { Cell } from '../codec/datum.ts'
import { DatumWriter } from '../codec/datum-writer.ts'
import { datumOffsets } from '../codec/row.ts'
import { malformed } from '../errors.ts'
import { type Compiler, planNodeBytes } from '../expression/compiler.ts'
import type { Operand } from '../expression/operand.ts'
import { countBytes } from '../step-budget.ts'
import { type Accumulator, compileAggregate } from './aggregate-functions.ts'
import type { Output, Sink } from './sink.ts'

/** Beyond this size, the groups are written to the response, where they take far less memory. */
const maxGroupBytes = MiB(4)
/** The approximate heap size of a group or an accumulator. */
const objectBytes = 250

/**
 * Computes partial aggregates. TiDB groups them again, so a group may appear more than once, and grouping by the bytes
 * of the values is correct in every collation and time zone.
 */
export class AggregationSink implements Sink {
  /** The types of the result columns. */
  readonly fields: readonly FieldType[]
  readonly #output: Output
  readonly #isStreaming: boolean
  readonly #groupBy: readonly Operand[]
  readonly #functions: readonly (() => Accumulator)[]
  /** For each result column: an accumulator and its column, or the position of a grouping value. */
  readonly #columns: readonly (readonly [accumulator: number, column: number] | number)[]
  readonly #keyWriter = new DatumWriter()
  readonly #groups = new Map<string, Accumulator[]>()
  #groupBytes = 0
  #chargedBytes = 0

  /** @param isStreaming true if the rows are sorted by their groups, and the result has to be as well */
  constructor(
    spec: Aggregation,
    isStreaming: boolean,
    outputOffsets: readonly number[],
    compiler: Compiler,
    output: Output,
  ) {
    countBytes(planNodeBytes * (spec.aggFunc.length + outputOffsets.length))
    this.#output = output
    this.#isStreaming = isStreaming
    this.#groupBy = spec.groupBy.map((expr) => compiler.compile(expr))
    const functions = spec.aggFunc.map((expr) => compileAggregate(expr, compiler))
    this.#functions = functions.map(({ create }) => create)
    const columns = [
      ...functions.flatMap(({ fields }, index) => fields.map((_, at) => [index, at] as const)),
      ...this.#groupBy.keys(),
    ]
    if (outputOffsets.some((offset) => offset >= columns.length)) throw malformed('an output offset is out of range')
    this.#columns = outputOffsets.map((offset) => columns[offset]!)
    const fields = [...functions.flatMap(({ fields }) => fields), ...this.#groupBy.map(({ field }) => field)]
    this.fields = outputOffsets.map((offset) => fields[offset]!)
  }

  add(): Iterable<void> | undefined {
    for (const operand of this.#groupBy) {
      operand.write(this.#keyWriter)
      if (this.#keyWriter.length > MiB(256)) throw malformed('a group key is too large')
    }
    const key = this.#groupBy.length === 0 ? '' : this.#keyWriter.takeString()
    const accumulators = this.#groups.get(key)
    if (accumulators === undefined && this.#isStreaming) for (const _ of this.finish());
    if (accumulators === undefined && this.#groupBytes > maxGroupBytes) return this.#flushAndAdd(key)
    this.#accumulate(accumulators ?? this.#createGroup(key))
    return undefined
  }

  *#flushAndAdd(key: string): Iterable<void> {
    yield* this.finish()
    this.#accumulate(this.#createGroup(key))
  }

  #createGroup(key: string): Accumulator[] {
    const accumulators = this.#functions.map((create) => create())
    this.#groups.set(key, accumulators)
    this.#groupBytes += key.length + objectBytes * (1 + accumulators.length)
    return accumulators
  }

  #accumulate(accumulators: readonly Accumulator[]): void {
    for (const accumulator of accumulators) {
      this.#groupBytes += accumulator.add()
      if (this.#groupBytes <= this.#chargedBytes) continue
      this.#output.charge(this.#groupBytes - this.#chargedBytes)
      this.#chargedBytes = this.#groupBytes
    }
  }

  *finish(): Iterable<void> {
    const { writer } = this.#output
    const cell = new Cell()
    for (const [key, accumulators] of this.#groups) {
      countBytes(this.#columns.length + this.#groupBy.length)
      const values = Buffer.from(key, 'latin1')
      const offsets = datumOffsets(cell, values, 0)
      for (const column of this.#columns) {
        if (typeof column === 'number') writer.raw(values, offsets[column], offsets[column + 1])
        else accumulators[column[0]]!.write(writer, column[1])
        this.#output.checkRowSize()
      }
      this.#output.endRow()
      yield
    }
    this.#groups.clear()
    this.#groupBytes = 0
  }
}
