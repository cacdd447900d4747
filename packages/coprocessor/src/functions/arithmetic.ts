import { fitsInt, type Int, toInt } from '../codec/datum.ts'
import type { Decimal } from '../codec/decimal.ts'
import {
  addDecimals,
  decimalRemainder,
  divideDecimals,
  fitDecimal,
  formatDecimal,
  multiplyDecimals,
  negateDecimal,
} from '../codec/decimal-math.ts'
import { isUnsigned } from '../codec/field-type.ts'
import { outOfRange } from '../errors.ts'
import { type Call, type FunctionFamily, type ScalarFunction, strict } from './scalar-function.ts'

/** Returns an exact result, if the type of the call can hold it. @throws StatementError */
export function checkedInt(value: bigint, { field }: Call, describe: () => string): Int {
  if (fitsInt(value, isUnsigned(field))) return toInt(value)
  throw outOfRange(isUnsigned(field) ? 'BIGINT UNSIGNED' : 'BIGINT', describe())
}

/** Works on two numbers, and on two bigints. */
type Operator = (left: number, right: number) => number

function intOperation(symbol: string, operator: Operator): ScalarFunction {
  const exact = operator as unknown as (left: bigint, right: bigint) => bigint
  return strict(['int', 'int'], 'int', (left, right, call) => {
    if (typeof left === 'number' && typeof right === 'number') {
      // Adding 0 turns -0 into 0.
      const result = operator(left, right) + 0
      if (Number.isSafeInteger(result) && (result >= 0 || !isUnsigned(call.field))) return result
    }
    return checkedInt(exact(BigInt(left), BigInt(right)), call, () => `(${left} ${symbol} ${right})`)
  })
}

function realOperation(symbol: string, operator: Operator): ScalarFunction {
  const divides = symbol === '/' || symbol === '%'
  return strict(['real', 'real'], 'real', (left, right, { evaluation }) => {
    if (divides && right === 0) return evaluation.dividedByZero()
    const result = operator(left, right)
    if (Number.isFinite(result)) return result
    throw outOfRange('DOUBLE', `(${left} ${symbol} ${right})`)
  })
}

function decimalOperation(symbol: string, operator: (left: Decimal, right: Decimal) => Decimal): ScalarFunction {
  const divides = symbol === '/' || symbol === '%'
  return strict(['decimal', 'decimal'], 'decimal', (left, right, { evaluation }) => {
    if (divides && right.unscaled === 0n) return evaluation.dividedByZero()
    const exact = operator(left, right)
    const result = fitDecimal(exact)
    if (result === undefined) throw outOfRange('DECIMAL', `(${formatDecimal(left)} ${symbol} ${formatDecimal(right)})`)
    if (symbol === '/' && result.scale < exact.scale) evaluation.incorrectValue('DECIMAL', formatDecimal(result))
    return result
  })
}

const add: Operator = (left, right) => left + right
const subtract: Operator = (left, right) => left - right
const multiply: Operator = (left, right) => left * right

/** It has the sign of the dividend, and so always fits. */
const intRemainder = strict(['int', 'int'], 'int', (left, right, { evaluation }) => {
  if (right === 0) return evaluation.dividedByZero()
  return typeof left === 'number' && typeof right === 'number'
    ? (left % right) + 0
    : toInt(BigInt(left) % BigInt(right))
})

export const arithmeticFunctions = {
  PlusInt: intOperation('+', add),
  PlusReal: realOperation('+', add),
  PlusDecimal: decimalOperation('+', addDecimals),
  MinusInt: intOperation('-', subtract),
  MinusReal: realOperation('-', subtract),
  MinusDecimal: decimalOperation('-', (left, right) => addDecimals(left, negateDecimal(right))),
  MultiplyInt: intOperation('*', multiply),
  MultiplyIntUnsigned: intOperation('*', multiply),
  MultiplyReal: realOperation('*', multiply),
  MultiplyDecimal: decimalOperation('*', multiplyDecimals),
  DivideReal: realOperation('/', (left, right) => left / right),
  DivideDecimal: decimalOperation('/', divideDecimals),
  ModIntSignedSigned: intRemainder,
  ModIntSignedUnsigned: intRemainder,
  ModIntUnsignedSigned: intRemainder,
  ModIntUnsignedUnsigned: intRemainder,
  ModReal: realOperation('%', (left, right) => left % right),
  ModDecimal: decimalOperation('%', decimalRemainder),
  UnaryMinusInt: strict(['int'], 'int', (value) => {
    if (typeof value === 'number') return 0 - value
    if (fitsInt(-value, false)) return -value
    throw outOfRange('BIGINT', `-${value}`)
  }),
  UnaryMinusReal: strict(['real'], 'real', (value) => -value),
  UnaryMinusDecimal: strict(['decimal'], 'decimal', negateDecimal),
} satisfies FunctionFamily
