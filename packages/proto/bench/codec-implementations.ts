import { existsSync } from 'node:fs'
import type { MessageDefinition } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import * as pdpb from '@stratakv/proto/pdpb'
import * as tikvpb from '@stratakv/proto/tikvpb'

/** One codec under test, bound to one message type. */
export interface BoundCodec {
  decode(bytes: Uint8Array): unknown
  encode(message: unknown): Uint8Array
}

export interface CodecImplementation {
  readonly name: string
  bind(type: string): BoundCodec
}

type Module = Record<string, unknown>
const stratakvModules: Record<string, Module> = { kvrpcpb, pdpb, tikvpb }

function splitTypeName(type: string): [module: string, message: string] {
  return type.split('.') as [string, string]
}

const stratakv: CodecImplementation = {
  name: 'stratakv',
  bind(type) {
    const [module, name] = splitTypeName(type)
    const definition = stratakvModules[module]![name] as MessageDefinition<unknown>
    return { decode: (bytes) => definition.decode(bytes), encode: (message) => definition.encode(message) }
  },
}

/** Directory of the third-party codecs, relative to the compiled file in bench/dist. */
const thirdPartyDirectory = new URL('../peers/dist/', import.meta.url)

/** Loads StrataKV's codec, followed by the third-party codecs if `peers/prepare.mjs` has generated them. */
export async function loadCodecImplementations(): Promise<CodecImplementation[]> {
  const implementations = [stratakv]
  if (!existsSync(thirdPartyDirectory)) return implementations
  const load = (path: string): Promise<Module> => import(new URL(path, thirdPartyDirectory).href)
  const tsProto: Record<string, Module> = {}
  const protobufEs: Record<string, Module> = {}
  for (const module of Object.keys(stratakvModules)) {
    tsProto[module] = await load(`ts-proto/${module}.js`)
    protobufEs[module] = await load(`protobuf-es/${module}_pb.js`)
  }
  const protobufjs = (await load('protobufjs/proto.js')).default as Record<string, Module>
  const { toBinary, fromBinary } = (await load('../node_modules/@bufbuild/protobuf/dist/esm/index.js')) as {
    toBinary(schema: unknown, message: unknown): Uint8Array
    fromBinary(schema: unknown, bytes: Uint8Array): unknown
  }
  implementations.push({
    name: 'ts-proto',
    bind(type) {
      const [module, name] = splitTypeName(type)
      const codec = tsProto[module]![name] as {
        decode(b: Uint8Array): unknown
        encode(m: unknown): { finish(): Uint8Array }
      }
      return { decode: (bytes) => codec.decode(bytes), encode: (message) => codec.encode(message).finish() }
    },
  })
  implementations.push({
    name: 'protobufjs',
    bind(type) {
      const [module, name] = splitTypeName(type)
      const codec = protobufjs[module]![name] as {
        decode(b: Uint8Array): unknown
        encode(m: unknown): { finish(): Uint8Array }
      }
      return { decode: (bytes) => codec.decode(bytes), encode: (message) => codec.encode(message).finish() }
    },
  })
  implementations.push({
    name: 'protobuf-es',
    bind(type) {
      const [module, name] = splitTypeName(type)
      const schema = protobufEs[module]![`${name}Schema`]
      return { decode: (bytes) => fromBinary(schema, bytes), encode: (message) => toBinary(schema, message) }
    },
  })
  return implementations
}
