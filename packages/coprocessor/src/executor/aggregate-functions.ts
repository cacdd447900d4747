import { type Expr, FieldType } from '@stratakv/proto/tipb'
import { flag } from '../codec/datum.ts'
import { DatumWriter } from '../codec/datum-writer.ts'
import type { Decimal } from '../codec/decimal.ts'
import { addDecimals, decimalOf, maxScale, zeroDecimal } from '../codec/decimal-math.ts'
import { isUnsigned, mysqlType, valueTypeOf } from '../codec/field-type.ts'
import { blacklistAdvice, required, unsupported } from '../errors.ts'
import type { Compiler } from '../expression/compiler.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { exprType } from '../expression/expr-type.ts'
import { comparatorOf, getterAs, type Operand, retain, type Value } from '../expression/operand.ts'
import { intGetter, realGetter } from '../expression/to-number.ts'
import { atLeast, checkArity } from '../functions/scalar-function.ts'

/** The partial result of one aggregate function for one group. TiDB merges the partial results. */
export interface Accumulator {
  /** Adds the current row. Returns by how many bytes the accumulator has grown. */
  add(): number
  /** @param column 0, or 1 for the sum of AVG, which follows its count */
  write(writer: DatumWriter, column: number): void
}

interface Call {
  readonly args: readonly Operand[]
  /** The type of the result. */
  readonly field: FieldType
  readonly evaluation: Evaluation
}

/** Compiles a call, and returns a function that creates the accumulator of a new group. */
type AggregateFunction = (call: Call) => () => Accumulator

const count: AggregateFunction = ({ args }) => {
  const getters = args.filter(({ isConstant, type }) => !isConstant || type === 'null').map(({ get }) => get)
  return () => {
    let rows = 0
    return {
      add() {
        for (const get of getters) if (get() === null) return 0
        rows++
        return 0
      },
      write: (writer) => writer.int(rows),
    }
  }
}

function realSum({ args, evaluation }: Call): () => Accumulator {
  const get = realGetter(args[0]!, evaluation)
  return () => {
    let total: number | undefined
    return {
      add() {
        const value = get()
        if (value !== null) total = (total ?? 0) + value
        return 0
      },
      write: (writer) => (total === undefined ? writer.null() : writer.real(total)),
    }
  }
}

function exactSum({ args, field }: Call): () => Accumulator {
  const arg = args[0]!
  const get = arg.type === 'decimal' ? getterAs(arg, 'decimal') : getterAs(arg, 'int')
  return () => {
    let isEmpty = true
    /** Integers are added here as long as the sum is exact. */
    let small = 0
    let total: Decimal = zeroDecimal

    return {
      add() {
        const value = get()
        if (value === null) return 0
        isEmpty = false
        if (typeof value === 'number' && Number.isSafeInteger(small + value)) small += value
        else total = addDecimals(total, typeof value === 'object' ? value : decimalOf(value))
        return 0
      },
      write(writer) {
        if (isEmpty) writer.null()
        // The sum for an AVG has the scale of the average, so that TiDB's division has enough digits to round.
        else writer.decimal(addDecimals(total, decimalOf(small)), Math.min(field.decimal, maxScale))
      },
    }
  }
}

const sum: AggregateFunction = (call) => (valueTypeOf(call.field) === 'decimal' ? exactSum(call) : realSum(call))

const avg: AggregateFunction = (call) => {
  const arg = call.args[0]!
  // The count and the sum share one evaluation.
  let value: Value | null = null
  const shared = { ...call, args: [{ ...arg, get: () => value }] }
  const parts = [count(shared), sum(shared)]
  return () => {
    const accumulators = parts.map((create) => create())
    return {
      add() {
        value = arg.get()
        return accumulators[0]!.add() + accumulators[1]!.add()
      },
      write: (writer, column) => accumulators[column]!.write(writer, 0),
    }
  }
}

const scratch = new DatumWriter()

function datumOf(operand: Operand, value?: Value): Uint8Array {
  scratch.length = 0
  operand.write(scratch, value)
  return scratch.take()
}

/** MIN or MAX. Unlike ORDER BY, they compare the values of an ENUM by name. */
function extreme(sign: number): AggregateFunction {
  return ({ args }) => {
    const arg = args[0]!
    const type = arg.type === 'enum' ? 'string' : arg.type
    const get = getterAs(arg, type)
    const compare = comparatorOf(type, arg.field.collate)
    return () => {
      let best: Value | null = null
      let datum: Uint8Array = Uint8Array.of(flag.null)
      return {
        add() {
          const value = get()
          if (value === null || (best !== null && sign * compare(value, best) <= 0)) return 0
          const { length } = datum
          best = retain(value)
          datum = datumOf(arg, value)
          return 2 * (datum.length - length)
        },
        write: (writer) => writer.raw(datum),
      }
    }
  }
}

const firstRow: AggregateFunction =
  ({ args }) =>
  () => {
    let datum: Uint8Array | undefined
    return {
      add() {
        if (datum !== undefined) return 0
        datum = datumOf(args[0]!)
        return datum.length
      },
      write: (writer) => writer.raw(datum!),
    }
  }

function bitwise(initial: bigint, combine: (left: bigint, right: bigint) => bigint): AggregateFunction {
  return ({ args, evaluation }) => {
    const get = intGetter(args[0]!, isUnsigned(args[0]!.field), evaluation)
    return () => {
      let bits = initial
      return {
        add() {
          const value = get()
          if (value !== null) bits = combine(bits, BigInt(value))
          return 0
        },
        write: (writer) => writer.int(BigInt.asUintN(64, bits), true),
      }
    }
  }
}

/** The aggregate functions that TiDB pushes down, by their `ExprType`. */
const aggregateFunctions: ReadonlyMap<number, { name: string; compile: AggregateFunction }> = new Map([
  [exprType.count, { name: 'count', compile: count }],
  [exprType.sum, { name: 'sum', compile: sum }],
  [exprType.avg, { name: 'avg', compile: avg }],
  [exprType.min, { name: 'min', compile: extreme(-1) }],
  [exprType.max, { name: 'max', compile: extreme(1) }],
  [exprType.first, { name: 'firstrow', compile: firstRow }],
  [exprType.bitAnd, { name: 'bit_and', compile: bitwise(-1n, (left, right) => left & right) }],
  [exprType.bitOr, { name: 'bit_or', compile: bitwise(0n, (left, right) => left | right) }],
  [exprType.bitXor, { name: 'bit_xor', compile: bitwise(0n, (left, right) => left ^ right) }],
])

const countField = FieldType.create({ tp: mysqlType.longLong })

/** Returns the types of the result columns, and a function that creates the accumulator of a new group. */
export function compileAggregate(expr: Expr, compiler: Compiler): { fields: FieldType[]; create: () => Accumulator } {
  const definition = aggregateFunctions.get(expr.tp)
  if (definition === undefined) throw unsupported(`the aggregate function ${expr.tp}. ${blacklistAdvice}`)
  const { name } = definition
  if (expr.hasDistinct && ['count', 'sum', 'avg', 'bit_xor'].includes(name)) throw unsupported(`${name}(DISTINCT ...)`)
  const args = compiler.children(expr).map((child) => compiler.compile(child))
  checkArity(name === 'count' ? atLeast(1) : [1, 1], args.length)
  const field = required(expr.fieldType, 'the type of an aggregate')
  const create = definition.compile({ args, field, evaluation: compiler.evaluation })
  return { fields: name === 'avg' ? [countField, field] : [field], create }
}
