import { arithmeticFunctions } from './arithmetic.ts'
import { castFunctions } from './cast.ts'
import { comparisonFunctions } from './comparison.ts'
import { controlFunctions } from './control.ts'
import { hashFunctions } from './hash.ts'
import { jsonFunctions } from './json.ts'
import { logicFunctions } from './logic.ts'
import { mathFunctions } from './math.ts'
import { regexpFunctions } from './regexp.ts'
import type { ScalarFunction } from './scalar-function.ts'
import { type SignatureName, signatures } from './signatures.ts'
import { stringFunctions } from './string.ts'
import { timeFunctions } from './time.ts'

/** The compiler checks that no signature is missing. */
const byName: Readonly<Record<SignatureName, ScalarFunction>> = {
  ...arithmeticFunctions,
  ...castFunctions,
  ...comparisonFunctions,
  ...controlFunctions,
  ...hashFunctions,
  ...jsonFunctions,
  ...logicFunctions,
  ...mathFunctions,
  ...regexpFunctions,
  ...stringFunctions,
  ...timeFunctions,
}

/** The functions, by their `ScalarFuncSig` number. */
export const scalarFunctions: ReadonlyMap<number, ScalarFunction> = new Map(
  Object.entries(signatures).map(([name, number]) => [number, byName[name as SignatureName]]),
)
