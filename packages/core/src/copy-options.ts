import { is } from './arguments.ts'

/** No option is nested deeper, but an argument that has not been validated may have a cycle. */
const maxDepth = 6

/**
 * Copies options that are used after their call has returned: the arrays, bytes and plain objects in them. Anything else
 * keeps its identity, and so does a nested object with methods.
 */
export function copyOptions<T>(options: T): T {
  return copy(options, 0) as T
}

function copy(value: unknown, depth: number): unknown {
  if (depth > maxDepth) return value
  if (Array.isArray(value)) return value.map((item) => copy(item, depth + 1))
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value)
  if (is.plainObject(value) !== undefined) return value

  const entries = Object.entries(value as object)
  if (depth > 0 && entries.some(([, item]) => typeof item === 'function')) return value
  return Object.fromEntries(entries.map(([name, item]) => [name, copy(item, depth + 1)]))
}
