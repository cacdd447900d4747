import { type ClusterRecord, type ClusterRecords, InvalidArgumentError, StrataError } from '@stratakv/core'

/** A record in PD is corrupt, or was written by a newer version. The message omits its text, which may be secret. */
export class MalformedRecordError extends StrataError {
  readonly code = 'CLUSTER_RECORD_MALFORMED'
  /** The record's key in etcd. */
  readonly recordName: string
  /** What an operator should do, in full sentences. */
  readonly remedy: string

  constructor(recordName: string, remedy: string) {
    super(`the record ${JSON.stringify(recordName)} in PD is corrupt, or from a newer version. ${remedy}`)
    this.recordName = recordName
    this.remedy = remedy
  }
}

/** Converts between the value of a record and its text. */
export interface RecordCodec<Value> {
  /** @throws InvalidArgumentError if the text could not be decoded again */
  encode(value: Value): string
  /** Returns `undefined` if the text is malformed. It is for callers that have a safe way to continue. */
  tryDecode(text: string): Value | undefined
}

/** The name and the codec of one record. Methods that take `records` also reject with the errors of PD. */
export interface TypedRecord<Value> extends RecordCodec<Value> {
  /** The record's key in etcd. */
  readonly name: string
  /** @throws MalformedRecordError */
  decode(text: string): Value
  /** Returns `undefined` if the record does not exist. @throws MalformedRecordError */
  read(records: ClusterRecords): Promise<Value | undefined>
  /** Returns the text and the revision without decoding, or `undefined` if the record does not exist. */
  readRaw(records: ClusterRecords): Promise<ClusterRecord | undefined>
  /** Compare-and-swap, as in `ClusterRecords.replace`. @throws InvalidArgumentError */
  replace(records: ClusterRecords, revision: number, value: Value | undefined): Promise<boolean>
  /** Overwrites the record, even if it is malformed. `undefined` deletes it. @throws InvalidArgumentError */
  write(records: ClusterRecords, value: Value | undefined): Promise<void>
}

/** Records of one type, each of which is named by a common prefix and an ID. */
export interface RecordFamily<Id, Value> extends RecordCodec<Value> {
  /** Ends with a slash. */
  readonly prefix: string
  /** The record with this ID, which need not exist. @throws InvalidArgumentError */
  of(id: Id): TypedRecord<Value>
  /** The ID in a name that starts with `prefix`. @throws MalformedRecordError */
  idOf(name: string): Id
  /** Reads a consistent snapshot of the family. @throws MalformedRecordError if any record is, or an error of PD */
  readAll(records: ClusterRecords): Promise<Map<Id, Value>>
}

export interface RecordFormat<Value> {
  /** See {@link MalformedRecordError.remedy}. */
  readonly remedy: string
  format(value: Value): string
  /** Throws any error if the text is malformed. */
  parse(text: string): Value
}

/** The start of most remedies. */
export const removeIt = 'Remove it with `stratakv pd remove-record`'

export function defineRecord<Value>(name: string, format: RecordFormat<Value>): TypedRecord<Value> {
  const { encode, tryDecode } = codecOf(format)
  const decode = (text: string) => {
    const value = tryDecode(text)
    if (value === undefined) throw new MalformedRecordError(name, format.remedy)
    return value
  }
  const textOf = (value: Value | undefined) => (value === undefined ? undefined : encode(value))
  // PD reads by prefix, so a read for store 1 also returns the record of store 10.
  const readRaw = async (records: ClusterRecords) => (await records.read(name)).find((each) => each.name === name)

  return {
    name,
    encode,
    decode,
    tryDecode,
    readRaw,
    async read(records) {
      const record = await readRaw(records)
      return record && decode(record.text)
    },
    replace: async (records, revision, value) => records.replace(name, revision, textOf(value)),
    async write(records, value) {
      const text = textOf(value)
      for (;;) {
        const current = await readRaw(records)
        // The text is also equal if an earlier attempt succeeded, but its response was lost.
        if (current?.text === text || (await records.replace(name, current?.revision ?? 0, text))) return
      }
    },
  }
}

/** @param parseId throws any error if the rest of a name is not an ID */
export function defineFamily<Id extends string | number, Value>(
  prefix: string,
  parseId: (text: string) => Id,
  format: RecordFormat<Value>,
): RecordFamily<Id, Value> {
  const of = (id: Id) => {
    if (id === undefined || attempt(parseId, String(id)) !== id)
      throw new InvalidArgumentError('id', `is not an ID of the records in ${prefix}`)
    return defineRecord(`${prefix}${id}`, format)
  }
  const idOf = (name: string) => {
    const id = attempt(parseId, name.slice(prefix.length))
    if (id === undefined || name !== `${prefix}${id}`) throw new MalformedRecordError(name, `${removeIt}.`)
    return id
  }

  const readAll = async (records: ClusterRecords) => {
    const values = new Map<Id, Value>()
    for (const { name, text } of await records.read(prefix)) {
      const id = idOf(name)
      values.set(id, of(id).decode(text))
    }
    return values
  }
  return { ...codecOf(format), prefix, of, idOf, readAll }
}

function codecOf<Value>({ format, parse }: RecordFormat<Value>): RecordCodec<Value> {
  return {
    encode(value) {
      const text = attempt(format, value)
      if (text !== undefined && attempt(parse, text) !== undefined) return text
      throw new InvalidArgumentError('value', 'does not fit the format of the record')
    },
    tryDecode: (text) => attempt(parse, text),
  }
}

function attempt<From, To>(convert: (from: From) => To, from: From): To | undefined {
  try {
    return convert(from)
  } catch {
    return undefined
  }
}
