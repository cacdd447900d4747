import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'

interface IntegerOption {
  readonly default: number
  readonly min?: number
  readonly max?: number
}

/** Reads the `--name N` options of an npm script. On a mistake, prints the usage and exits with 2. */
export function readIntegerOptions<Name extends string>(
  script: string,
  options: Readonly<Record<Name, IntegerOption>>,
): Record<Name, number> {
  const entries = Object.entries<IntegerOption>(options)
  try {
    const { values } = parseArgs({ options: Object.fromEntries(entries.map(([name]) => [name, { type: 'string' }])) })
    const read = ([name, { default: fallback, min = 0, max = 2 ** 48 }]: [string, IntegerOption]) => {
      const text = `${values[name] ?? fallback}`
      const isValid = /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max
      assert(isValid, `--${name} must be an integer from ${min} to ${max}, got '${text}'`)
      return [name, Number(text)]
    }
    return Object.fromEntries(entries.map(read))
  } catch (error) {
    const usage = entries.map(([name]) => `[--${name} N]`).join(' ')
    console.error(`${(error as Error).message}\nusage: npm run ${script} -- ${usage}`)
    return process.exit(2)
  }
}
