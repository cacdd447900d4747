import type { FieldType } from '@stratakv/proto/tipb'
import type { ValueType } from '../codec/field-type.ts'
import { malformed, mysqlError, StatementError } from '../errors.ts'
import { pushdownSignatures } from '../pushdown-signatures.ts'
import { collationOf } from './collation.ts'
import type { Evaluation } from './evaluation.ts'
import { LikePattern } from './like.ts'
import { comparatorOf, type Getter, getterAs, type Operand, truthGetter, type Value } from './operand.ts'

interface Call {
  readonly args: readonly Operand[]
  /** The type of the result. Its collation is the one in which the arguments are compared. */
  readonly field: FieldType
  readonly evaluation: Evaluation
}

export interface ScalarFunction {
  /** `undefined` for one argument or more. */
  readonly arity: number | undefined
  /** Default: `int`. */
  readonly result?: 'real'
  compile(call: Call): Getter<number>
}

type FunctionName = keyof typeof pushdownSignatures

/** A family of signatures has one number for each of these types, in this order. */
const comparedTypes = ['int', 'real', 'decimal', 'string', 'time', 'duration', 'json'] as const

function family(name: FunctionName, define: (type: ValueType) => ScalarFunction): [number, ScalarFunction][] {
  return comparedTypes.map((type, index) => [pushdownSignatures[name][index]!, define(type)])
}

/** @param isNullSafe true for `<=>` */
function comparison(accepts: (order: number) => boolean, isNullSafe = false) {
  const [ifLess, ifEqual, ifGreater] = [-1, 0, 1].map((order) => Number(accepts(order))) as [number, number, number]
  return (type: ValueType): ScalarFunction => ({
    arity: 2,
    compile({ args, field }) {
      const [left, right] = args.map((arg) => getterAs(arg, type)) as [Getter, Getter]
      const compare = comparatorOf(type, field.collate)
      return () => {
        const a = left()
        const b = right()
        if (a === null || b === null) return isNullSafe ? Number(a === b) : null
        const order = compare(a, b)
        return order < 0 ? ifLess : order > 0 ? ifGreater : ifEqual
      }
    },
  })
}

function inList(type: ValueType): ScalarFunction {
  return {
    arity: undefined,
    compile({ args: [subject, ...list], field, evaluation }) {
      const get: Getter = getterAs(subject!, type)
      const compare = comparatorOf(type, field.collate)
      // The equality of JSON numbers is not transitive, so they cannot be searched in order.
      const isSearched = (item: Operand) => item.isConstant && type !== 'json'
      const constants = list.filter(isSearched).map((item) => getterAs(item, type)())
      const sorted = (constants.filter((value) => value !== null) as Value[]).sort(compare)
      const others = list.filter((item) => !isSearched(item)).map((item): Getter => getterAs(item, type))
      return () => {
        const value = get()
        if (value === null) return null
        for (let low = 0, high = sorted.length; low < high; ) {
          const middle = (low + high) >> 1
          const order = compare(value, sorted[middle]!)
          if (order === 0) return 1
          if (order > 0) low = middle + 1
          else high = middle
        }
        let result = sorted.length < constants.length ? null : 0
        evaluation.work += 10 * others.length
        for (const other of others) {
          const item = other()
          if (item === null) result = null
          else if (compare(value, item) === 0) return 1
        }
        return result
      }
    },
  }
}

/** A function of the truth value of its argument, given by its results for true, false and NULL. */
function truthTable(ifTrue: number, ifFalse: number, ifNull: number | null): ScalarFunction {
  return {
    arity: 1,
    compile({ args, evaluation }) {
      const get = truthGetter(args[0]!, evaluation)
      return () => {
        const truth = get()
        return truth === null ? ifNull : truth ? ifTrue : ifFalse
      }
    },
  }
}

/** AND or OR. The first argument with the value `decisive` determines the result. */
function connective(decisive: boolean): ScalarFunction {
  return {
    arity: undefined,
    compile({ args, evaluation }) {
      const getters = args.map((arg) => truthGetter(arg, evaluation))
      return () => {
        let result: number | null = Number(!decisive)
        evaluation.work += 10 * getters.length
        for (const get of getters) {
          const truth = get()
          if (truth === decisive) return Number(decisive)
          if (truth === null) result = null
        }
        return result
      }
    },
  }
}

const isNull: ScalarFunction = {
  arity: 1,
  compile({ args }) {
    const { get } = args[0]!
    return () => Number(get() === null)
  },
}

const like: ScalarFunction = {
  arity: 3,
  compile({ args, field, evaluation }) {
    const [subject, source, escapeCharacter] = args as [Operand, Operand, Operand]
    const [getText, getSource] = [getterAs(subject, 'string'), getterAs(source, 'string')]
    const getEscape = getterAs(escapeCharacter, 'int')
    const collation = collationOf(field.collate)
    const compilePattern = () => {
      const [bytes, character] = [getSource(), getEscape()]
      if (bytes === null || character === null) return null
      evaluation.work += bytes.length
      return new LikePattern(bytes, Number(BigInt(character) & 0xffn), collation)
    }
    const fixed = source.isConstant && escapeCharacter.isConstant ? compilePattern() : undefined
    return () => {
      const text = getText()
      const pattern = fixed === undefined ? compilePattern() : fixed
      if (text === null || pattern === null) return null
      const matches = pattern.matches(text)
      evaluation.work += pattern.steps
      return Number(matches)
    }
  },
}

const divideReals: ScalarFunction = {
  arity: 2,
  result: 'real',
  compile({ args, evaluation }) {
    const [left, right] = args.map((arg) => getterAs(arg, 'real')) as [Getter<number>, Getter<number>]
    return () => {
      const [dividend, divisor] = [left(), right()]
      if (dividend === null || divisor === null) return null
      if (divisor === 0) {
        evaluation.dividedByZero()
        return null
      }
      if (Number.isFinite(dividend / divisor)) return dividend / divisor
      throw new StatementError(
        mysqlError.dataOutOfRange,
        `DOUBLE value is out of range in '(${dividend} / ${divisor})'`,
      )
    }
  },
}

export const [logicalAnd] = pushdownSignatures.and
export const [logicalOr] = pushdownSignatures.or
const [divideReal] = pushdownSignatures.div

const each = (name: FunctionName, definition: ScalarFunction) =>
  pushdownSignatures[name].map((signature): [number, ScalarFunction] => [signature, definition])

/** The implemented functions, by their `ScalarFuncSig` number. The pushdown blacklist is derived from this table. */
export const scalarFunctions: ReadonlyMap<number, ScalarFunction> = new Map([
  ...family(
    'lt',
    comparison((order) => order < 0),
  ),
  ...family(
    'le',
    comparison((order) => order <= 0),
  ),
  ...family(
    'gt',
    comparison((order) => order > 0),
  ),
  ...family(
    'ge',
    comparison((order) => order >= 0),
  ),
  ...family(
    'eq',
    comparison((order) => order === 0),
  ),
  ...family(
    'ne',
    comparison((order) => order !== 0),
  ),
  ...family(
    'nulleq',
    comparison((order) => order === 0, true),
  ),
  ...family('in', inList),
  [logicalAnd, connective(false)],
  [logicalOr, connective(true)],
  ...each('not', truthTable(0, 1, null)),
  ...each('istrue', truthTable(1, 0, 0)),
  ...each('isfalse', truthTable(0, 1, 0)),
  // TiDB wraps this variant of IS TRUE around the arguments of AND, OR and NOT.
  ...each('istrue_with_null', truthTable(1, 0, null)),
  ...each('isnull', isNull),
  ...each('like', like),
  [divideReal, divideReals],
])

export function checkArity(arity: number | undefined, count: number): void {
  if (arity === undefined ? count === 0 : count !== arity) throw malformed(`a function has ${count} arguments`)
}
