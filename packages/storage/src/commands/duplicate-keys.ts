import { compareBytes, equalBytes } from '@stratakv/core'

/**
 * Returns the last item for each key, in the original order, or `items` itself if no key is repeated. A command does not
 * read its own changes, so it must change each key only once.
 */
export function lastOfEachKey<T>(items: readonly T[], keyOf: (item: T) => Uint8Array): readonly T[] {
  // Clients send their keys in order.
  if (items.every((item, index) => index === 0 || compareBytes(keyOf(items[index - 1]!), keyOf(item)) < 0)) return items
  const keys = items.map(keyOf)
  const order = [...keys.keys()].sort((left, right) => compareBytes(keys[left]!, keys[right]!))
  const superseded = new Set(order.slice(0, -1).filter((index, at) => equalBytes(keys[index]!, keys[order[at + 1]!]!)))
  return superseded.size === 0 ? items : items.filter((_, index) => !superseded.has(index))
}

export function distinctKeys(keys: readonly Uint8Array[]): readonly Uint8Array[] {
  return lastOfEachKey(keys, (key) => key)
}
