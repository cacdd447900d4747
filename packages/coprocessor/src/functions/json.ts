import { mysqlType } from '../codec/field-type.ts'
import {
  checkDepth,
  childAt,
  childrenOf,
  compareJson,
  contentOf,
  countOf,
  type Json,
  type JsonMember,
  jsonArray,
  jsonLiteral,
  jsonObject,
  jsonType,
  memberOf,
  membersOf,
} from '../codec/json.ts'
import { editJson, type JsonPath, parseJsonPath, selectJson } from '../codec/json-path.ts'
import { parseJsonText } from '../codec/json-text.ts'
import { asBuffer, bytesOf, checkUtf8, textOf } from '../codec/text.ts'
import { malformed, mysqlError, StatementError } from '../errors.ts'
import type { Evaluation } from '../expression/evaluation.ts'
import { type Getter, getterAs, mapValue, type Operand } from '../expression/operand.ts'
import { allValues, atLeast, define, type FunctionFamily, onceIfConstant, strict } from './scalar-function.ts'

const jsonNull = jsonLiteral(null)
const isObject = ({ type }: Json) => type === jsonType.object
const isArray = ({ type }: Json) => type === jsonType.array

/** @param selects `one` rejects wildcards and ranges */
function pathGetter(operand: Operand, evaluation: Evaluation, selects: 'one' | 'many'): Getter<JsonPath> {
  const parse = (bytes: Uint8Array) => {
    const path = parseJsonPath(bytes, evaluation.deps.dialect !== '6.1')
    if (selects === 'many' || !path.selectsMany) return path
    const message = 'In this situation, path expressions may not contain the * and ** tokens or an array range.'
    throw new StatementError(mysqlError.jsonPathWildcard, message)
  }
  return onceIfConstant([operand], mapValue(getterAs(operand, 'string'), parse))
}

/** SQL's NULL becomes JSON's. */
function valueGetter(operand: Operand): () => Json {
  const get = getterAs(operand, 'json')
  return () => get() ?? jsonNull
}

function pairsOf(args: readonly Operand[]): (readonly [Operand, Operand])[] {
  if (args.length % 2 === 1) throw malformed('an argument of a JSON function lacks its value')
  return Array.from({ length: args.length / 2 }, (_, index) => [args[2 * index]!, args[2 * index + 1]!])
}

/** The document, or what an optional path selects in it. */
function selectionGetter(document: Operand, path: Operand | undefined, evaluation: Evaluation): Getter<Json> {
  const get = getterAs(document, 'json')
  if (path === undefined) return get
  const getPath = pathGetter(path, evaluation, 'one')
  return mapValue(get, (json) => {
    const parsed = getPath()
    return parsed && (selectJson(json, parsed)[0] ?? null)
  })
}

/** The values are parts of one document. */
function distinct(values: readonly Json[]): Json[] {
  return [...new Map(values.map((json) => [json.payload.byteOffset, json])).values()]
}

function typeNameOf(json: Json): string {
  const content = contentOf(json)
  if (content.kind === 'duration') return 'TIME'
  if (content.kind === 'number')
    return json.type === jsonType.double ? 'DOUBLE' : json.type === jsonType.uint ? 'UNSIGNED INTEGER' : 'INTEGER'
  if (content.kind !== 'opaque') return content.kind.toUpperCase()
  const type = content.columnType
  const isBlob = type === mysqlType.varchar || (type >= mysqlType.tinyBlob && type <= mysqlType.string)
  return isBlob ? 'BLOB' : type === mysqlType.bit ? 'BIT' : 'OPAQUE'
}

/** Adjacent objects become one, and then everything becomes one array. */
function merge(documents: readonly Json[], depth: number): Json {
  checkDepth(depth)
  const runs: Json[][] = []
  for (const json of documents) {
    if (isObject(json) && runs.length > 0 && isObject(runs.at(-1)![0]!)) runs.at(-1)!.push(json)
    else runs.push([json])
  }
  const combine = (earlier: Json, later: Json) => merge([earlier, later], depth + 1)
  const merged = runs.map((run) => (run.length === 1 ? run[0]! : jsonObject(run.flatMap(membersOf), combine)))
  if (merged.length === 1) return merged[0]!
  return jsonArray(merged.flatMap((json) => (isArray(json) ? childrenOf(json) : [json])))
}

/** Searching an array once for each of this many values costs more than indexing it. */
const minIndexedCount = 8
const maxIndexedBytes = 256

/** Returns a test for whether a short value is an element of the array, with the same bytes. */
function indexElements(array: Json): (value: Json) => boolean {
  const isShort = ({ payload }: Json) => payload.length <= maxIndexedBytes
  const keyOf = ({ type, payload }: Json) => `${type} ${asBuffer(payload).toString('latin1')}`
  const keys = new Set(childrenOf(array).filter(isShort).map(keyOf))
  return (value) => isShort(value) && keys.has(keyOf(value))
}

function contains(json: Json, candidate: Json, depth: number): boolean {
  checkDepth(depth)
  const recurse = (outer: Json | undefined, inner: Json) => outer !== undefined && contains(outer, inner, depth + 1)
  if (isObject(json))
    return isObject(candidate) && membersOf(candidate).every(([key, value]) => recurse(memberOf(json, key), value))
  if (!isArray(json)) {
    return compareJson(json, candidate) === 0
  }
  if (isArray(candidate)) {
    const isElement = countOf(candidate) < minIndexedCount ? undefined : indexElements(json)
    return childrenOf(candidate).every((element) => isElement?.(element) || recurse(json, element))
  }
  for (let index = 0, count = countOf(json); index < count; index++)
    if (recurse(childAt(json, index), candidate)) return true
  return false
}

function modify(kind: 'set' | 'insert') {
  return define(atLeast(3), 'json', ({ args: [document, ...rest], evaluation }) => {
    const pairs = pairsOf(rest)
    const pathGetters = pairs.map(([path]) => pathGetter(path, evaluation, 'one'))
    const valueGetters = pairs.map(([, value]) => valueGetter(value))
    const edit = (json: Json, path: JsonPath, index: number) =>
      editJson(json, path, { kind, value: valueGetters[index]!() })
    return mapValue(getterAs(document!, 'json'), (json) => allValues(pathGetters)?.reduce(edit, json) ?? null)
  })
}

function unquote(bytes: Uint8Array): Uint8Array {
  const quote = 0x22
  if (bytes.length < 2 || bytes[0] !== quote || bytes.at(-1) !== quote) return bytes
  return bytesOf(parseJsonText(textOf(checkUtf8(bytes))) as string)
}

export const jsonFunctions = {
  JsonTypeSig: strict(['json'], 'string', (json) => bytesOf(typeNameOf(json))),
  JsonUnquoteSig: strict(['string'], 'string', unquote),
  JsonLengthSig: define([1, 2], 'int', ({ args: [document, path], evaluation }) =>
    mapValue(selectionGetter(document!, path, evaluation), (json) =>
      isObject(json) || isArray(json) ? countOf(json) : 1,
    ),
  ),
  JsonContainsSig: define([2, 3], 'int', ({ args: [document, candidate, path], evaluation }) => {
    const getCandidate = getterAs(candidate!, 'json')
    return mapValue(selectionGetter(document!, path, evaluation), (json) => {
      const value = getCandidate()
      return value && Number(contains(json, value, 0))
    })
  }),
  JsonExtractSig: define(atLeast(2), 'json', ({ args: [document, ...rest], evaluation }) => {
    const pathGetters = rest.map((path) => pathGetter(path, evaluation, 'many'))
    // TiDB 6.1 can repeat a match, and does not wrap the only match of a wildcard.
    const isOld = evaluation.deps.dialect === '6.1'
    return mapValue(getterAs(document!, 'json'), (json) => {
      const paths = allValues(pathGetters) ?? []
      const found = paths.flatMap((path) => (isOld ? selectJson(json, path) : distinct(selectJson(json, path))))
      if (found.length === 0) return null
      const isSingle = isOld ? found.length === 1 : !paths[0]!.selectsMany
      return paths.length === 1 && isSingle ? found[0]! : jsonArray(found)
    })
  }),
  JsonArraySig: define(atLeast(0), 'json', ({ args }) => {
    const getters = args.map(valueGetter)
    return () => jsonArray(getters.map((get) => get()))
  }),
  JsonObjectSig: define(atLeast(0), 'json', ({ args }) => {
    const getters = pairsOf(args).map(([key, value]) => {
      const [getKey, getValue] = [getterAs(key, 'string'), valueGetter(value)]
      return (): JsonMember => {
        const name = getKey()
        if (name !== null) return [checkUtf8(name), getValue()]
        throw new StatementError(mysqlError.jsonNullKey, 'JSON documents may not contain NULL member names.')
      }
    })
    return () => jsonObject(getters.map((get) => get()))
  }),
  JsonMergeSig: define(atLeast(2), 'json', ({ args }) => {
    const getters = args.map((arg) => getterAs(arg, 'json'))
    return mapValue(
      () => allValues(getters),
      (documents) => merge(documents, 0),
    )
  }),
  JsonSetSig: modify('set'),
  JsonInsertSig: modify('insert'),
  JsonRemoveSig: define(atLeast(2), 'json', ({ args: [document, ...rest], evaluation }) => {
    const pathGetters = rest.map((path) => pathGetter(path, evaluation, 'one'))
    const remove = (json: Json, path: JsonPath) => {
      if (path.legs.length > 0) return editJson(json, path, { kind: 'remove' })
      throw new StatementError(mysqlError.jsonVacuousPath, "The path expression '$' is not allowed in this context.")
    }
    return mapValue(getterAs(document!, 'json'), (json) => allValues(pathGetters)?.reduce(remove, json) ?? null)
  }),
} satisfies FunctionFamily
