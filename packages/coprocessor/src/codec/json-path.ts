import { compareBytes } from '@stratakv/core'
import { mysqlError, StatementError } from '../errors.ts'
import {
  checkDepth,
  childAt,
  childrenOf,
  countOf,
  type Json,
  jsonArray,
  jsonObject,
  jsonType,
  memberOf,
  membersOf,
} from './json.ts'
import { bytesOf, textOf } from './text.ts'

/** An index below zero counts from the end: -1 is `last`. */
type Leg =
  | { readonly kind: 'member'; readonly key: Uint8Array }
  | { readonly kind: 'element' | 'range'; readonly first: number; readonly last: number }
  | { readonly kind: 'all-members' | 'all-elements' | 'descendants' }

/** A path in MySQL's syntax, such as `$.a[0]`. */
export interface JsonPath {
  readonly legs: readonly Leg[]
  /** True if it has a wildcard or a range. */
  readonly selectsMany: boolean
}

const index = String.raw`(\d{1,10}|last(?:\s*-\s*\d{1,10})?)`
const legPattern = new RegExp(
  String.raw`(?:\.\s*(\*|[\p{L}$_][\p{L}\p{M}\p{N}$_]*|"[^"\\]*(?:\\.[^"\\]*)*")|\[\s*(?:\*|${index}(?:\s+to\s+${index})?)\s*\]|\*\*)\s*`,
  'uy',
)
const maxPathBytes = 100_000

const parseIndex = (text: string) => (text.startsWith('last') ? -1 - Number(text.split('-')[1] ?? 0) : Number(text))

/**
 * @param hasRanges false for TiDB 6.1, which has neither `last` nor `to`
 * @throws StatementError
 */
export function parseJsonPath(bytes: Uint8Array, hasRanges: boolean): JsonPath {
  const text = bytes.length > maxPathBytes ? '' : textOf(bytes)
  let at = /^\s*\$\s*/.exec(text)?.[0].length ?? 0
  const invalid = () =>
    new StatementError(
      mysqlError.invalidJsonPath,
      `Invalid JSON path expression. The error is around character position ${at}.`,
    )
  if (at === 0) throw invalid()

  const parseKey = (key: string) => {
    try {
      return bytesOf(key.startsWith('"') ? JSON.parse(key) : key)
    } catch {
      throw invalid()
    }
  }

  const parseLeg = ([whole, key, from, to]: RegExpExecArray): Leg => {
    if (key !== undefined) return key === '*' ? { kind: 'all-members' } : { kind: 'member', key: parseKey(key) }
    if (from === undefined) return { kind: whole.startsWith('[') ? 'all-elements' : 'descendants' }
    const [first, last] = [parseIndex(from), parseIndex(to ?? from)]
    const isReversed = first < 0 === last < 0 && first > last
    if (isReversed || (!hasRanges && (first < 0 || to !== undefined))) throw invalid()
    return { kind: to === undefined ? 'element' : 'range', first, last }
  }

  const legs: Leg[] = []
  for (; at < text.length; at = legPattern.lastIndex) {
    legPattern.lastIndex = at
    const match = legPattern.exec(text)
    if (match === null) throw invalid()
    legs.push(parseLeg(match))
  }
  if (legs.at(-1)?.kind === 'descendants') throw invalid()

  return { legs, selectsMany: legs.some(({ kind }) => kind !== 'member' && kind !== 'element') }
}

/** Returns the values that a path selects. With `**`, it can reach one in several ways. */
export function selectJson(document: Json, { legs }: JsonPath): Json[] {
  const found: Json[] = []
  const visit = (json: Json, position: number, depth: number): void => {
    checkDepth(depth)
    const leg = legs[position]
    if (leg === undefined) return void found.push(json)

    const count = countOf(json)
    const visitChildren = (first: number, last: number, next: number) => {
      for (let index = first; index <= last && index < count; index++) visit(childAt(json, index), next, depth + 1)
    }

    if (leg.kind === 'member') {
      const member = memberOf(json, leg.key)
      if (member !== undefined) visit(member, position + 1, depth + 1)
    } else if (leg.kind === 'descendants') {
      visit(json, position + 1, depth + 1)
      visitChildren(0, count, position)
    } else if (!('first' in leg)) {
      if (json.type === (leg.kind === 'all-members' ? jsonType.object : jsonType.array))
        visitChildren(0, count, position + 1)
    } else if (json.type === jsonType.array) {
      const [first, last] = [leg.first, leg.last].map((index) => (index < 0 ? count + index : index))
      if (first! >= 0) visitChildren(first!, last!, position + 1)
    } else if (leg.first === 0 && leg.last >= -1) {
      // Any other value counts as an array of itself.
      visit(json, position + 1, depth + 1)
    }
  }

  visit(document, 0, 0)
  return found
}

/** What `editJson` does at the end of a path. `insert` leaves an existing value alone, and `set` replaces it. */
export type JsonEdit = { readonly kind: 'set' | 'insert'; readonly value: Json } | { readonly kind: 'remove' }

/** Returns a changed copy. Nothing changes if the parent of the path's last leg is missing. The path must select one value. */
export function editJson(document: Json, { legs }: JsonPath, edit: JsonEdit): Json {
  const added = edit.kind === 'remove' ? undefined : edit.value

  /** Returns `undefined` to remove the value. */
  const rewrite = (json: Json, position: number): Json | undefined => {
    checkDepth(position)
    const leg = legs[position]
    if (leg === undefined) return edit.kind === 'insert' ? json : added

    const addedHere = position === legs.length - 1 ? added : undefined
    if (leg.kind === 'member') {
      const old = memberOf(json, leg.key)
      const member = old === undefined ? addedHere : rewrite(old, position + 1)
      if (json.type !== jsonType.object || member === old) return json
      const others = membersOf(json).filter(([key]) => compareBytes(key, leg.key) !== 0)
      return jsonObject(member === undefined ? others : [...others, [leg.key, member]])
    }

    const { first } = leg as Extract<Leg, { first: number }>
    if (json.type !== jsonType.array) {
      if (first === 0) return rewrite(json, position + 1) ?? json
      return addedHere === undefined ? json : jsonArray([json, addedHere])
    }

    const elements = childrenOf(json)
    const index = first < 0 ? elements.length + first : first
    const old = elements[index]
    const element = old === undefined ? addedHere : rewrite(old, position + 1)
    if (element === old) return json
    if (element === undefined) return jsonArray(elements.toSpliced(index, 1))
    return jsonArray(old === undefined ? [...elements, element] : elements.with(index, element))
  }

  return rewrite(document, 0) ?? document
}
