import { compareBytes, ParseError } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { InvalidKeyTextError, parseKey, parsePrefix } from '../../src/internal.ts'

export const modes = {
  txn: { title: 'Transactional keys' },
  raw: { title: 'Raw keys' },
} as const

/** How a value is shown. */
export const formats = {
  auto: { title: 'JSON or text' },
  text: { title: 'Text' },
  hex: { title: 'Hexadecimal' },
} as const

/** The state of the Data page, stored entirely in the URL. Keys are tuples or escaped strings, as the user types them. */
export interface KeysView {
  readonly mode: keyof typeof modes
  /** Empty means the cluster's default keyspace. */
  readonly keyspace: string
  /** Only keys with this prefix are listed. */
  readonly prefix: string
  /** Start key, inclusive. */
  readonly startKey: string
  /** End key, exclusive. Empty means unbounded. */
  readonly endKey: string
  /** The key whose details are shown, if any. */
  readonly key: string | undefined
  readonly format: keyof typeof formats
}

/** Reads the view from the URL parameters. */
export function parseKeysView(getParam: (name: string) => string | undefined): KeysView {
  const oneOf = <T extends string>(name: string, choices: Readonly<Record<T, unknown>>, fallback: T): T => {
    const value = getParam(name)
    return value !== undefined && Object.hasOwn(choices, value) ? (value as T) : fallback
  }
  return {
    mode: oneOf('mode', modes, 'txn'),
    keyspace: getParam('keyspace') ?? '',
    prefix: getParam('prefix') ?? '',
    startKey: getParam('start') ?? '',
    endKey: getParam('end') ?? '',
    key: getParam('key') || undefined,
    format: oneOf('format', formats, 'auto'),
  }
}

/** The request path, or the error if the view contains an invalid key. */
export type DataPath = { readonly path: string } | { readonly error: string }

const pageSize = 50

/** Returns the request path for the key list. */
export function listPath({ mode, keyspace, prefix, startKey, endKey }: KeysView): DataPath {
  return tryBuildPath(() => {
    const { start: prefixBytes, end: prefixEnd } = parsePrefix(prefix)
    const [start, end] = [parseKey(startKey), parseKey(endKey)]
    const rangeStart = compareBytes(start, prefixBytes) > 0 ? start : prefixBytes
    const isEndBeforePrefixEnd = end.length > 0 && (prefixEnd.length === 0 || compareBytes(end, prefixEnd) < 0)
    const query = new URLSearchParams({
      mode,
      keyspace,
      start: toHex(rangeStart),
      end: toHex(isEndBeforePrefixEnd ? end : prefixEnd),
      limit: String(pageSize),
    })
    return `data/keys?${query}`
  })
}

/** Returns the path of a key's details or of its full value. */
export function keyPath({ mode, keyspace }: KeysView, key: string, resource: 'key' | 'value'): DataPath {
  return tryBuildPath(() => `data/${resource}?${new URLSearchParams({ mode, keyspace, key: toHex(parseKey(key)) })}`)
}

function tryBuildPath(buildPath: () => string): DataPath {
  try {
    return { path: buildPath() }
  } catch (error) {
    if ((error instanceof ParseError && error.code === 'CORE_INVALID_ESCAPE') || error instanceof InvalidKeyTextError)
      return { error: error.message }
    throw error
  }
}
