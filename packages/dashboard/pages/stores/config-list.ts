/** A configuration key with its value. */
export interface ConfigEntry {
  /** The dotted key, such as `raftstore.raft-entry-max-size`. */
  readonly key: string
  readonly value: string
}

/** Flattens the response of `GET /config` into a list, keeping the entries whose key or value contains `search`. */
export function flattenConfig(config: unknown, search: string, prefix = ''): ConfigEntry[] {
  return Object.entries(Object(config)).flatMap(([name, value]) => {
    const key = `${prefix}${name}`
    if (typeof value === 'object' && value !== null && !Array.isArray(value))
      return flattenConfig(value, search, `${key}.`)
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    return `${key} ${text}`.toLowerCase().includes(search.toLowerCase()) ? [{ key, value: text }] : []
  })
}
