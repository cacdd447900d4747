import { reinterpret } from '../codec/datum.ts'
import { collationOf } from '../expression/collation.ts'
import { LikePattern } from '../expression/like.ts'
import {
  comparatorOf,
  type Getter,
  getterAs,
  mapValue,
  type Operand,
  type ScalarType,
  type Value,
} from '../expression/operand.ts'
import {
  atLeast,
  define,
  type FunctionFamily,
  forEachType,
  onceIfConstant,
  type ScalarFunction,
  strict,
} from './scalar-function.ts'

/** @param isNullSafe true for `<=>` */
function comparison(accepts: (order: number) => boolean, isNullSafe = false) {
  const [ifLess, ifEqual, ifGreater] = [-1, 0, 1].map((order) => Number(accepts(order))) as [number, number, number]
  return (type: ScalarType) =>
    define(2, 'int', (call) => {
      const [left, right] = call.args.map((arg) => getterAs(arg, type)) as [Getter, Getter]
      const compare = comparatorOf(type, call.field.collate)
      return () => {
        const a = left()
        const b = right()
        if (a === null || b === null) return isNullSafe ? Number(a === b) : null
        const order = compare(a, b)
        return order < 0 ? ifLess : order > 0 ? ifGreater : ifEqual
      }
    })
}

function inList(type: ScalarType): ScalarFunction {
  return define(atLeast(1), 'int', (call) => {
    const [subject, ...list] = call.args
    const get: Getter = getterAs(subject!, type)
    const compare = comparatorOf(type, call.field.collate)

    // The equality of JSON numbers is not transitive, so they cannot be searched in order.
    const isSearched = (item: Operand) => item.isConstant && type !== 'json'
    const constants = list.filter(isSearched).map((item) => getterAs(item, type)())
    const sorted = (constants.filter((value) => value !== null) as Value[]).sort(compare)
    const others = list.filter((item) => !isSearched(item)).map((item): Getter => getterAs(item, type))

    return () => {
      const value = get()
      if (value === null) return null
      for (let low = 0, high = sorted.length; low < high;) {
        const middle = (low + high) >> 1
        const order = compare(value, sorted[middle]!)
        if (order === 0) return 1
        if (order > 0) low = middle + 1
        else high = middle
      }

      let result = sorted.length < constants.length ? null : 0
      for (const other of others) {
        const item = other()
        if (item === null) result = null
        else if (compare(value, item) === 0) return 1
      }
      return result
    }
  })
}

/** The position of the first argument among the others, or 0. As in MySQL, integers are equal if their bits are. */
function positionIn(type: ScalarType): ScalarFunction {
  return define(atLeast(1), 'int', (call) => {
    const [get, ...list] = call.args.map(
      (arg): Getter =>
        type === 'int' ? mapValue(getterAs(arg, type), (value) => reinterpret(value, false)) : getterAs(arg, type),
    )
    const compare = comparatorOf(type, call.field.collate)
    return () => {
      const value = get!()
      if (value === null) return 0
      const isEqual = (item: Value | null) => item !== null && compare(value, item) === 0
      return 1 + list.findIndex((getItem) => isEqual(getItem()))
    }
  })
}

const like = define(3, 'int', ({ args, field }) => {
  const [subject, source, escapeCharacter] = args as [Operand, Operand, Operand]
  const [getText, getSource] = [getterAs(subject, 'string'), getterAs(source, 'string')]
  const getEscape = getterAs(escapeCharacter, 'int')
  const collation = collationOf(field.collate)
  const getPattern = onceIfConstant([source, escapeCharacter], () => {
    const [bytes, character] = [getSource(), getEscape()]
    if (bytes === null || character === null) return null
    return new LikePattern(bytes, Number(BigInt(character) & 0xffn), collation)
  })
  return () => {
    const text = getText()
    const pattern = getPattern()
    if (text === null || pattern === null) return null
    return Number(pattern.matches(text))
  }
})

export const comparisonFunctions = {
  ...forEachType(
    'LT',
    comparison((order) => order < 0),
  ),
  ...forEachType(
    'LE',
    comparison((order) => order <= 0),
  ),
  ...forEachType(
    'GT',
    comparison((order) => order > 0),
  ),
  ...forEachType(
    'GE',
    comparison((order) => order >= 0),
  ),
  ...forEachType(
    'EQ',
    comparison((order) => order === 0),
  ),
  ...forEachType(
    'NE',
    comparison((order) => order !== 0),
  ),
  ...forEachType(
    'NullEQ',
    comparison((order) => order === 0, true),
  ),
  ...forEachType('In', inList),
  FieldInt: positionIn('int'),
  FieldReal: positionIn('real'),
  FieldString: positionIn('string'),
  Strcmp: strict(['string', 'string'], 'int', (left, right, call) =>
    Math.sign(comparatorOf('string', call.field.collate)(left, right)),
  ),
  LikeSig: like,
} satisfies FunctionFamily
