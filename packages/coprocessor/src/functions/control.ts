import { type Getter, getterAs, type ScalarType } from '../expression/operand.ts'
import { truthGetter } from '../expression/to-number.ts'
import { type Arity, atLeast, define, type FunctionFamily, forEachType } from './scalar-function.ts'

// As in MySQL, a branch that is not taken is not evaluated. TiKV evaluates it, and fails if it overflows.

/** The arguments are pairs of a condition and its value, and then possibly a default. */
const firstMatch = (arity: number | Arity) => (type: ScalarType) =>
  define(arity, type, ({ args, evaluation }) => {
    const branches = Array.from({ length: args.length >> 1 }, (_, index) => ({
      condition: truthGetter(args[2 * index]!, evaluation),
      get: getterAs(args[2 * index + 1]!, type),
    }))
    const otherwise = args.length % 2 === 1 ? getterAs(args.at(-1)!, type) : () => null
    return () => {
      for (const { condition, get } of branches) if (condition() === true) return get()
      return otherwise()
    }
  })

const firstNotNull = (arity: number | Arity) => (type: ScalarType) =>
  define(arity, type, ({ args }) => {
    const getters = args.map((arg): Getter => getterAs(arg, type))
    return () => {
      for (const get of getters) {
        const value = get()
        if (value !== null) return value
      }
      return null
    }
  })

export const controlFunctions = {
  ...forEachType('If', firstMatch(3)),
  ...forEachType('CaseWhen', firstMatch(atLeast(1))),
  ...forEachType('IfNull', firstNotNull(2)),
  ...forEachType('Coalesce', firstNotNull(atLeast(1))),
} satisfies FunctionFamily
