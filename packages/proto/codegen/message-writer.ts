import type { FieldDescriptor } from './descriptors.ts'
import { memberName, typeName } from './names.ts'
import type { MessageEntry, TypeIndex } from './type-index.ts'

/**
 * Describes how to generate code for a protobuf scalar type: its TypeScript type, wire type, read and write method, and
 * default value.
 */
interface Scalar {
  readonly tsType: string
  readonly wireType: 0 | 1 | 2 | 5
  /** Method of WireReader and of WireWriter. */
  readonly method: string
  readonly defaultValue: string
  /** Returns the code of the condition under which a proto3 field is written: its value differs from the default. */
  presenceCheck(value: string): string
}

const scalar = (tsType: string, wireType: 0 | 1 | 2 | 5, method: string, defaultValue: string): Scalar => ({
  tsType,
  wireType,
  method,
  defaultValue,
  presenceCheck: (value) =>
    tsType === 'Uint8Array' ? `${value}.length !== 0` : tsType === 'boolean' ? value : `${value} !== ${defaultValue}`,
})

const scalars = new Map<string, Scalar>([
  ['TYPE_BOOL', scalar('boolean', 0, 'bool', 'false')],
  ['TYPE_BYTES', scalar('Uint8Array', 2, 'bytes', 'emptyBytes')],
  ['TYPE_DOUBLE', { ...scalar('number', 1, 'double', '0'), presenceCheck: (value) => `!Object.is(${value}, 0)` }],
  ['TYPE_FIXED32', scalar('number', 5, 'fixed32', '0')],
  ['TYPE_FIXED64', scalar('bigint', 1, 'fixed64', '0n')],
  ['TYPE_FLOAT', { ...scalar('number', 5, 'float', '0'), presenceCheck: (value) => `!Object.is(${value}, 0)` }],
  ['TYPE_INT32', scalar('number', 0, 'int32', '0')],
  ['TYPE_INT64', scalar('bigint', 0, 'int64', '0n')],
  ['TYPE_SINT32', scalar('number', 0, 'sint32', '0')],
  ['TYPE_STRING', scalar('string', 2, 'string', "''")],
  ['TYPE_UINT32', scalar('number', 0, 'uint32', '0')],
  ['TYPE_UINT64', scalar('bigint', 0, 'uint64', '0n')],
])
const numberScalars = new Map<string, Scalar>([
  ['TYPE_INT64', scalar('number', 0, 'int64Number', '0')],
  ['TYPE_UINT64', scalar('number', 0, 'uint64Number', '0')],
])

/**
 * Generates the code for one message: its interface, its read and write functions, and its MessageDefinition object.
 */
export class MessageWriter {
  readonly #types: TypeIndex
  readonly #entry: MessageEntry
  readonly #name: string
  /** Modules that the generated code refers to. */
  readonly imports = new Set<string>()

  constructor(types: TypeIndex, entry: MessageEntry) {
    this.#types = types
    this.#entry = entry
    this.#name = entry.tsName
  }

  generate(): string {
    return [
      this.#generateInterface(),
      ...this.#generateOneofTypes(),
      this.#generateDefinition(),
      this.#generateReadFunction(),
      this.#generateWriteFunction(),
    ].join('\n\n')
  }

  get #fields(): FieldDescriptor[] {
    return [...(this.#entry.descriptor.field ?? [])].sort((a, b) => a.number - b.number)
  }

  #isOneof(field: FieldDescriptor): boolean {
    return field.oneofIndex !== undefined && field.proto3Optional !== true
  }

  #oneofName(field: FieldDescriptor): string {
    return this.#entry.descriptor.oneofDecl![field.oneofIndex!]!.name
  }

  /**
   * Yields the members of the generated interface. A oneof becomes one member, at the position of its lowest field
   * number.
   */
  *#members(): Generator<{ name: string; ts: string; zero: string }> {
    const seen = new Set<number>()
    for (const field of this.#fields) {
      if (!this.#isOneof(field)) {
        yield { name: memberName(field.name), ts: this.#fieldType(field), zero: this.#fieldDefault(field) }
      } else if (!seen.has(field.oneofIndex!)) {
        seen.add(field.oneofIndex!)
        const oneof = this.#oneofName(field)
        yield { name: memberName(oneof), ts: `${this.#name}_${typeName(oneof)} | undefined`, zero: 'undefined' }
      }
    }
  }

  #generateInterface(): string {
    const members = [...this.#members()].map(({ name, ts }) => `  ${name}: ${ts}\n`)
    if (members.length === 0) return `export type ${this.#name} = Record<string, never>`
    return `export interface ${this.#name} {\n${members.join('')}}`
  }

  #generateOneofTypes(): string[] {
    const cases = new Map<string, string[]>()
    for (const field of this.#fields) {
      if (!this.#isOneof(field)) continue
      const name = this.#oneofName(field)
      const list = cases.get(name) ?? []
      list.push(`  | { case: '${memberName(field.name)}'; value: ${this.#elementType(field)} }`)
      cases.set(name, list)
    }
    return [...cases].map(([name, list]) => `export type ${this.#name}_${typeName(name)} =\n${list.join('\n')}`)
  }

  #generateDefinition(): string {
    const name = this.#name
    const members = [...this.#members()]
    const typeLabel = this.#entry.fullName.slice(1)
    const initializers = members
      .map(
        ({ name: member, zero }) => `      ${member}: init?.${member}${zero === 'undefined' ? '' : ` ?? ${zero}`},\n`,
      )
      .join('')
    const create = members.length === 0 ? 'create: () => ({})' : `create: (init) => ({\n${initializers}    })`
    return `export const ${name}: MessageDefinition<${name}> = {
  typeName: '${typeLabel}',
  ${create.replaceAll('\n  ', '\n')},
  encode: (message) => encodeWith(write${name}, message),
  decode: (bytes, budget) => decodeWith('${typeLabel}', read${name}, bytes, budget),
  readFrom: read${name},
  writeTo: write${name},
}`
  }

  #generateReadFunction(): string {
    const name = this.#name
    const members = [...this.#members()]
    const numbers = this.#fields.map((field) => field.number).join(', ')
    const zeros = members.map((member) => `${member.name}: ${member.zero}`).join(', ')
    const defaults = members.length === 0 ? '{}' : `{ ${zeros} }`
    const cases = this.#fields.map((field) => this.#readCase(field)).join('')
    const enter = this.#entry.recursive ? '  reader.enter()\n' : ''
    const leave = this.#entry.recursive ? '  reader.leave()\n' : ''
    const loop =
      cases === ''
        ? '  while (reader.pos < end) reader.skip(reader.tag(), [])\n'
        : `  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
${cases}      default:
        reader.skip(tag, ${name}Fields)
    }
  }
`
    const fieldNumbersDeclaration = cases === '' ? '' : `const ${name}Fields: readonly number[] = [${numbers}]\n\n`
    return `${fieldNumbersDeclaration}function read${name}(reader: WireReader, end: number, into?: ${name}): ${name} {
${enter}  const message: ${name} = into ?? ${defaults}
${loop}  reader.close(end)
${leave}  return message
}`
  }

  #readCase(field: FieldDescriptor): string {
    const member = `message.${memberName(field.name)}`
    const caseClause = (tag: number, body: string) => `      case ${tag}:\n${body}        break\n`
    const tag = (wire: number) => ((field.number << 3) | wire) >>> 0
    const map = this.#types.mapEntry(field)
    if (map !== undefined) return caseClause(tag(2), this.#readMapEntry(member, map.key, map.value))
    if (this.#isOneof(field)) return caseClause(tag(this.#wireType(field)), this.#readOneof(field))
    if (field.label !== 'LABEL_REPEATED') {
      return caseClause(tag(this.#wireType(field)), `        ${member} = ${this.#readValue(field, member)}\n`)
    }
    const unpackedCase = caseClause(tag(this.#wireType(field)), `        ${member}.push(${this.#readValue(field)})\n`)
    if (this.#wireType(field) === 2) return unpackedCase
    // Repeated numeric fields: proto3 writers pack them, but readers must accept both packed and unpacked forms.
    return (
      unpackedCase +
      caseClause(
        tag(2),
        `        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) ${member}.push(${this.#readValue(field)})
          reader.close(packedEnd)
        }
`,
      )
    )
  }

  #readOneof(field: FieldDescriptor): string {
    const oneof = `message.${memberName(this.#oneofName(field))}`
    const label = memberName(field.name)
    if (field.type !== 'TYPE_MESSAGE') {
      return `        ${oneof} = { case: '${label}', value: ${this.#readValue(field)} }\n`
    }
    const mergeTarget = `${oneof}?.case === '${label}' ? ${oneof}.value : undefined`
    return `        ${oneof} = { case: '${label}', value: ${this.#readFunctionName(field)}(reader, reader.end(), ${mergeTarget}) }\n`
  }

  #readMapEntry(member: string, key: FieldDescriptor, value: FieldDescriptor): string {
    const tag = (field: FieldDescriptor) => (field.number << 3) | this.#wireType(field)
    return `        {
          const entryEnd = reader.end()
          let key: ${this.#elementType(key)} = ${this.#elementDefault(key)}
          let value: ${this.#elementType(value)} = ${value.type === 'TYPE_MESSAGE' ? `${this.#typeReference(value)}.create()` : this.#elementDefault(value)}
          while (reader.pos < entryEnd) {
            const entryTag = reader.tag()
            if (entryTag === ${tag(key)}) key = ${this.#readValue(key)}
            else if (entryTag === ${tag(value)}) value = ${this.#readValue(value)}
            else reader.skip(entryTag, [1, 2])
          }
          reader.close(entryEnd)
          ${member}.set(key, value)
        }
`
  }

  #generateWriteFunction(): string {
    const name = this.#name
    const body = [...this.#fields]
      .reverse()
      .map((field) => this.#writeField(field))
      .join('')
    const argument = body === '' ? '_writer: WireWriter, _message' : 'writer: WireWriter, message'
    return `function write${name}(${argument}: ${name}): void {\n${body}}`
  }

  #writeField(field: FieldDescriptor): string {
    const member = `message.${memberName(field.name)}`
    const map = this.#types.mapEntry(field)
    if (map !== undefined) {
      return `  for (const [key, value] of ${member}) {
    const mark = writer.size
${this.#writeValue(map.value, 'value', '    ')}${this.#writeValue(map.key, 'key', '    ')}    writer.length(mark)
${this.#writeTag(field.number, 2, '    ')}  }
`
    }
    if (this.#isOneof(field)) {
      const oneof = `message.${memberName(this.#oneofName(field))}`
      return `  if (${oneof}?.case === '${memberName(field.name)}') {
    const value = ${oneof}.value
${this.#writeValue(field, 'value', '    ')}  }
`
    }
    if (field.label === 'LABEL_REPEATED') {
      const packed = this.#wireType(field) !== 2
      const loop = `for (let at = ${member}.length - 1; at >= 0; at--)`
      if (!packed) {
        return `  ${loop} {
    const value = ${member}[at]!
${this.#writeValue(field, 'value', '    ')}  }
`
      }
      return `  if (${member}.length !== 0) {
    const mark = writer.size
    ${loop} writer.${this.#scalar(field).method}(${member}[at]!)
    writer.length(mark)
${this.#writeTag(field.number, 2, '    ')}  }
`
    }
    const present =
      field.type === 'TYPE_MESSAGE' || field.proto3Optional === true
        ? `${member} !== undefined`
        : this.#scalar(field).presenceCheck(member)
    return `  if (${present}) {\n${this.#writeValue(field, member, '    ')}  }\n`
  }

  /** Statements that write one value and its tag. */
  #writeValue(field: FieldDescriptor, value: string, indent: string): string {
    if (field.type !== 'TYPE_MESSAGE') {
      return `${indent}writer.${this.#scalar(field).method}(${value})\n${this.#writeTag(field.number, this.#wireType(field), indent)}`
    }
    const mark = `mark${field.number}`
    return `${indent}const ${mark} = writer.size
${indent}${this.#writeFunctionName(field)}(writer, ${value})
${indent}writer.length(${mark})
${this.#writeTag(field.number, 2, indent)}`
  }

  #writeTag(number: number, wire: number, indent: string): string {
    const tag = ((number << 3) | wire) >>> 0
    return `${indent}writer.${tag < 0x80 ? 'tag1' : 'tag'}(${tag})\n`
  }

  #scalar(field: FieldDescriptor): Scalar {
    if (field.type === 'TYPE_ENUM') {
      const tsType = this.#typeReference(field)
      return { tsType, wireType: 0, method: 'int32', defaultValue: '0', presenceCheck: (value) => `${value} !== 0` }
    }
    const found =
      (field.options?.jstype === 'JS_NUMBER' ? numberScalars.get(field.type) : undefined) ?? scalars.get(field.type)
    if (found === undefined) throw new Error(`${this.#entry.fullName}.${field.name}: no codec for ${field.type}`)
    return found
  }

  #wireType(field: FieldDescriptor): 0 | 1 | 2 | 5 {
    return field.type === 'TYPE_MESSAGE' ? 2 : this.#scalar(field).wireType
  }

  #readValue(field: FieldDescriptor, mergeTarget?: string): string {
    if (field.type === 'TYPE_MESSAGE') {
      return `${this.#readFunctionName(field)}(reader, reader.end()${mergeTarget === undefined ? '' : `, ${mergeTarget}`})`
    }
    const read = `reader.${this.#scalar(field).method}()`
    return field.type === 'TYPE_ENUM' ? `${read} as ${this.#typeReference(field)}` : read
  }

  #elementType(field: FieldDescriptor): string {
    return field.type === 'TYPE_MESSAGE' ? this.#typeReference(field) : this.#scalar(field).tsType
  }

  #elementDefault(field: FieldDescriptor): string {
    return field.type === 'TYPE_MESSAGE' ? 'undefined' : this.#scalar(field).defaultValue
  }

  #fieldType(field: FieldDescriptor): string {
    const map = this.#types.mapEntry(field)
    if (map !== undefined) return `Map<${this.#elementType(map.key)}, ${this.#elementType(map.value)}>`
    if (field.label === 'LABEL_REPEATED') return `${this.#elementType(field)}[]`
    const optional = field.type === 'TYPE_MESSAGE' || field.proto3Optional === true
    return this.#elementType(field) + (optional ? ' | undefined' : '')
  }

  #fieldDefault(field: FieldDescriptor): string {
    if (this.#types.mapEntry(field) !== undefined) return 'new Map()'
    if (field.label === 'LABEL_REPEATED') return '[]'
    return field.proto3Optional === true ? 'undefined' : this.#elementDefault(field)
  }

  /** The field type's name in the generated module, qualified if it is imported. */
  #typeReference(field: FieldDescriptor): string {
    const entry =
      field.type === 'TYPE_ENUM' ? this.#types.enumeration(field.typeName!) : this.#types.message(field.typeName!)
    if (entry.module === this.#entry.module) return entry.tsName
    this.imports.add(entry.module)
    return `${entry.module}.${entry.tsName}`
  }

  #readFunctionName(field: FieldDescriptor): string {
    const entry = this.#types.message(field.typeName!)
    return entry.module === this.#entry.module ? `read${entry.tsName}` : `${this.#typeReference(field)}.readFrom`
  }

  #writeFunctionName(field: FieldDescriptor): string {
    const entry = this.#types.message(field.typeName!)
    return entry.module === this.#entry.module ? `write${entry.tsName}` : `${this.#typeReference(field)}.writeTo`
  }
}
