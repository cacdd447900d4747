import { inspect } from 'node:util'
import { isError } from '@stratakv/core/internal'

/** Each error and each stack has a limit of its own, so that a long message cannot displace a cause. */
const maxErrorCount = 5
const maxPartLength = 1000

/**
 * Describes any thrown value, followed by its causes and the errors that it aggregates or suppresses. It never throws. An
 * error's other properties and an object's nested ones are left out, because those of HTTP clients hold credentials.
 */
export function describeError(thrown: unknown, { includesStacks = true } = {}): string {
  const found = new Set([thrown])
  const parts: string[] = []
  for (const each of found) {
    const read = (key: string): unknown => attempt(() => Object(each)[key]) ?? undefined
    const aggregated = attempt(() => (read('errors') as unknown[]).slice(0, maxErrorCount).map((error) => error)) ?? []
    for (const nested of [read('cause'), read('error'), read('suppressed'), ...aggregated])
      if (nested !== undefined && found.size < maxErrorCount) found.add(nested)

    const [name = '', code, message = '', stack = ''] = ['name', 'code', 'message', 'stack'].map((key) =>
      read(key) === undefined || read(key) === '' ? undefined : show(read(key)),
    )
    const title = [code === undefined ? name : `${name} [${code}]`.trim(), message].filter(Boolean).join(': ')
    const text = attempt(() => isError(each)) ? title : `${title} ${show(each)}`.trim()
    const frames = includesStacks ? (stack.replace(message, '').match(/\n +at .*/g) ?? []) : []
    parts.push(text.slice(0, maxPartLength) + frames.join('').slice(0, maxPartLength))
  }
  return parts.join('\nCaused by: ').toWellFormed()
}

function show(value: unknown): string {
  if (typeof value === 'string' && value !== '') return value
  return attempt(() => inspect(value, { depth: 0, breakLength: Infinity })) ?? 'a value that cannot be read'
}

function attempt<T>(run: () => T): T | undefined {
  try {
    return run()
  } catch {
    return undefined
  }
}
