import { type Int, toInt } from '../codec/datum.ts'
import { truthGetter } from '../expression/to-number.ts'
import { atLeast, define, type FunctionFamily, type ScalarFunction, strict } from './scalar-function.ts'

/** A function of the truth value of its argument, given by its results for true, false and NULL. */
function truthTable(ifTrue: number, ifFalse: number, ifNull: number | null): ScalarFunction {
  return define(1, 'int', ({ args, evaluation }) => {
    const get = truthGetter(args[0]!, evaluation)
    return () => {
      const truth = get()
      return truth === null ? ifNull : truth ? ifTrue : ifFalse
    }
  })
}

/** AND or OR. The first argument with the value `decisive` determines the result. */
function connective(decisive: boolean): ScalarFunction {
  return define(atLeast(1), 'int', ({ args, evaluation }) => {
    const getters = args.map((arg) => truthGetter(arg, evaluation))
    return () => {
      let result: number | null = Number(!decisive)
      for (const get of getters) {
        const truth = get()
        if (truth === decisive) return Number(decisive)
        if (truth === null) result = null
      }
      return result
    }
  })
}

const isNull = define(1, 'int', ({ args }) => {
  const { get } = args[0]!
  return () => Number(get() === null)
})

const isSmall = (value: Int): value is number => typeof value === 'number' && value >= 0 && value < 2 ** 31
const bitsOf = (value: Int) => BigInt.asUintN(64, BigInt(value))

/** @param combine works on two numbers, and on two bigints */
function bitwise(combine: (left: number, right: number) => number): ScalarFunction {
  const combineLarge = combine as unknown as (left: bigint, right: bigint) => bigint
  return strict(['int', 'int'], 'int', (left, right) =>
    isSmall(left) && isSmall(right) ? combine(left, right) : toInt(combineLarge(bitsOf(left), bitsOf(right))),
  )
}

function shift(apply: (bits: bigint, count: bigint) => bigint): ScalarFunction {
  return strict(['int', 'int'], 'int', (value, count) =>
    count < 0 || count > 63 ? 0 : toInt(bitsOf(apply(bitsOf(value), BigInt(count)))),
  )
}

const [not, isTrue, isFalse] = [truthTable(0, 1, null), truthTable(1, 0, 0), truthTable(0, 1, 0)]
/** TiDB wraps this variant of IS TRUE around the arguments of AND, OR and NOT. */
const isTrueWithNull = truthTable(1, 0, null)

export const logicFunctions = {
  LogicalAnd: connective(false),
  LogicalOr: connective(true),
  LogicalXor: strict(['int', 'int'], 'int', (left, right) => Number((left === 0) !== (right === 0))),
  UnaryNotInt: not,
  UnaryNotReal: not,
  UnaryNotDecimal: not,
  IntIsTrue: isTrue,
  RealIsTrue: isTrue,
  DecimalIsTrue: isTrue,
  IntIsFalse: isFalse,
  RealIsFalse: isFalse,
  DecimalIsFalse: isFalse,
  IntIsTrueWithNull: isTrueWithNull,
  RealIsTrueWithNull: isTrueWithNull,
  DecimalIsTrueWithNull: isTrueWithNull,
  IntIsNull: isNull,
  RealIsNull: isNull,
  DecimalIsNull: isNull,
  StringIsNull: isNull,
  TimeIsNull: isNull,
  DurationIsNull: isNull,
  BitAndSig: bitwise((left, right) => left & right),
  BitOrSig: bitwise((left, right) => left | right),
  BitXorSig: bitwise((left, right) => left ^ right),
  BitNegSig: strict(['int'], 'int', (value) => toInt(bitsOf(~BigInt(value)))),
  LeftShift: shift((bits, count) => bits << count),
  RightShift: shift((bits, count) => bits >> count),
} satisfies FunctionFamily
