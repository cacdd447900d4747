import type { Expr, FieldType } from '@stratakv/proto/tipb'
import { malformed } from '../errors.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { type Getter, getterAs, type Operand, type ScalarType, type Value, type Values } from '../expression/operand.ts'
import type { SignatureName } from './signatures.ts'

/** One call of a function in a request. */
export interface Call {
  readonly args: readonly Operand[]
  /** The type of the result. Its collation is the one in which the arguments are compared. */
  readonly field: FieldType
  readonly metadata: Expr['val']
  readonly evaluation: Evaluation
}

export type Arity = readonly [min: number, max: number]

export interface ScalarFunction {
  readonly arity: Arity
  readonly result: ScalarType
  /** Runs once per request. The getter runs for each row. */
  compile(call: Call): Getter
}

/** What each file of this directory exports. */
export type FunctionFamily = { readonly [Name in SignatureName]?: ScalarFunction }

export function checkArity([min, max]: Arity, count: number): void {
  if (count < min || count > max) throw malformed(`a function has ${count} arguments`)
}

export const atLeast = (min: number): Arity => [min, Number.POSITIVE_INFINITY]

/** Defines a function that evaluates its arguments itself. */
export function define<Result extends ScalarType>(
  arity: number | Arity,
  result: Result,
  compile: (call: Call) => Getter<Values[Result]>,
): ScalarFunction {
  return { arity: typeof arity === 'number' ? [arity, arity] : arity, result, compile }
}

type ValuesOf<Types extends readonly ScalarType[]> = { -readonly [Index in keyof Types]: Values[Types[Index]] }

/** Defines a function whose result is NULL if an argument is. `apply` gets the values, and then the call. */
export function strict<const Types extends readonly ScalarType[], Result extends ScalarType>(
  types: Types,
  result: Result,
  apply: (...args: [...ValuesOf<Types>, Call]) => Values[Result] | null,
): ScalarFunction {
  const run = apply as (...args: (Value | Call)[]) => Values[Result] | null
  return define(types.length, result, (call) => {
    const getters = types.map((type, index): Getter => getterAs(call.args[index]!, type))
    const [first, second] = getters as [Getter, Getter]

    if (types.length === 1) {
      return () => {
        const value = first()
        return value === null ? null : run(value, call)
      }
    }

    if (types.length === 2) {
      return () => {
        const left = first()
        const right = second()
        return left === null || right === null ? null : run(left, right, call)
      }
    }

    return () => {
      const values = allValues(getters)
      return values === null ? null : run(...values, call)
    }
  })
}

/** NULL if one of the values is. As in TiKV, the others are still evaluated, and can warn or fail. */
export function allValues<T>(getters: readonly Getter<T>[]): T[] | null {
  const values = getters.map((get) => get())
  return values.includes(null) ? null : (values as T[])
}

/** Evaluates `compute` only once if all of `inputs` are constants. Its errors then come with the first row. */
export function onceIfConstant<T>(inputs: readonly Operand[], compute: () => T): () => T {
  if (!inputs.every(({ isConstant }) => isConstant)) return compute
  let known: { readonly value: T } | undefined
  return () => {
    known ??= { value: compute() }
    return known.value
  }
}

/** How the names of signatures spell the types. */
const typeNames = {
  Int: 'int',
  Real: 'real',
  Decimal: 'decimal',
  String: 'string',
  Time: 'time',
  Duration: 'duration',
  Json: 'json',
} as const
type TypeName = keyof typeof typeNames

/** Defines the seven signatures whose names are `prefix` and a type. */
export function forEachType<Prefix extends string>(prefix: Prefix, create: (type: ScalarType) => ScalarFunction) {
  const entries = Object.entries(typeNames).map(([name, type]) => [prefix + name, create(type)])
  return Object.fromEntries(entries) as Record<`${Prefix}${TypeName}`, ScalarFunction>
}
