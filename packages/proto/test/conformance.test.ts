// @module-tag tools
// @module-tag low-risk

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import * as proto from '@stratakv/proto'
import { tiflashMethods } from '@stratakv/proto/internal'
import { beforeAll, describe, expect, it } from 'vitest'

/**
 * Definitions as conformance/main.go records them. A field looks like `3 repeated uint64 request_ids [oneof
 * NAME]`, a method like `stream a.B -> c.D`.
 */
interface Facts {
  readonly sources: readonly string[]
  readonly messages: Readonly<Record<string, readonly string[]>>
  readonly enums: Readonly<Record<string, Readonly<Record<string, number>>>>
  readonly services: Readonly<Record<string, Readonly<Record<string, string>>>>
}

interface Message {
  readonly name: string
  readonly field?: readonly {
    readonly name: string
    readonly number: number
    readonly label: string
    readonly type: string
    readonly typeName?: string
    readonly oneofIndex?: number
  }[]
  readonly nestedType?: readonly Message[]
  readonly enumType?: readonly Enum[]
  readonly oneofDecl?: readonly { readonly name: string }[]
}

interface Enum {
  readonly name: string
  readonly value: readonly { readonly name: string; readonly number?: number }[]
}

interface File {
  readonly package: string
  readonly messageType?: readonly Message[]
  readonly enumType?: readonly Enum[]
  readonly service?: readonly {
    readonly name: string
    readonly method: readonly {
      readonly name: string
      readonly inputType: string
      readonly outputType: string
      readonly clientStreaming?: boolean
      readonly serverStreaming?: boolean
    }[]
  }[]
}

/** What StrataKV alone sends. Others skip fields that they do not know. Their numbers are far above those that kvproto has reached. */
const additions = [
  'cdcpb.ChangesCollected: they have no such message',
  'cdcpb.Error: ours only: 100 optional cdcpb.ChangesCollected changes_collected',
  'raft_serverpb.RaftMessage: ours only: 101 optional uint64 applied_index',
  'raft_serverpb.RaftMessage: ours only: 102 optional bool is_behind',
  'raft_serverpb.RaftMessage: ours only: 103 optional bool drops_entries',
  'raft_serverpb.RaftMessage: ours only: 104 optional bool is_log_too_long',
  'raft_serverpb.RaftMessage: ours only: 105 optional uint64 bytes_per_second',
  'raft_serverpb.RaftMessage: ours only: 106 optional uint64 spare_bytes_per_second',
  'raft_serverpb.RaftMessage: ours only: 107 optional uint64 window_bytes',
  'raft_serverpb.RaftMessage: ours only: 108 optional bool defers_snapshots',
  'raft_serverpb.RaftMessage: ours only: 109 optional uint64 lease_ms',
  'raft_serverpb.RaftMessage: ours only: 110 optional raft_serverpb.StoreLiveness liveness',
  'raft_serverpb.StoreLiveness: they have no such message',
]
const addedEnums = ['raft_serverpb.StoreLivenessState']

const packageRoot = new URL('..', import.meta.url)

/** The definitions in proto/, in the form of the recorded ones. */
function ourFacts(): Facts {
  const buf = new URL('../../tools/node_modules/.bin/buf', packageRoot)
  const text = execFileSync(buf.pathname, ['build', '-o', '-#format=json'], { cwd: packageRoot, maxBuffer: 64 << 20 })
  const set = JSON.parse(text.toString()) as { file: File[] }
  const messages: Record<string, string[]> = {}
  const enums: Record<string, Record<string, number>> = {}
  const services: Record<string, Record<string, string>> = {}
  const addEnum = (prefix: string, each: Enum): void => {
    enums[`${prefix}.${each.name}`] = Object.fromEntries(each.value.map((value) => [value.name, value.number ?? 0]))
  }
  const addMessage = (prefix: string, message: Message): void => {
    const name = `${prefix}.${message.name}`
    messages[name] = [...(message.field ?? [])]
      .sort((a, b) => a.number - b.number)
      .map((field) => {
        const kind = field.typeName?.slice(1) ?? field.type.slice('TYPE_'.length).toLowerCase()
        const label = field.label.slice('LABEL_'.length).toLowerCase()
        const oneof = field.oneofIndex === undefined ? '' : ` oneof ${message.oneofDecl![field.oneofIndex]!.name}`
        return `${field.number} ${label} ${kind} ${field.name}${oneof}`
      })
    for (const each of message.nestedType ?? []) addMessage(name, each)
    for (const each of message.enumType ?? []) addEnum(name, each)
  }
  // Ours is a subset of tipb. The coprocessor's tests check it with requests that TiDB has sent.
  for (const file of set.file.filter((each) => each.package !== 'tipb')) {
    for (const each of file.messageType ?? []) addMessage(file.package, each)
    for (const each of file.enumType ?? []) addEnum(file.package, each)
    for (const service of file.service ?? []) {
      services[`${file.package}.${service.name}`] = Object.fromEntries(
        service.method.map((method) => {
          const input = `${method.clientStreaming ? 'stream ' : ''}${method.inputType.slice(1)}`
          const output = `${method.serverStreaming ? 'stream ' : ''}${method.outputType.slice(1)}`
          return [method.name, `${input} -> ${output}`]
        }),
      )
    }
  }
  return { sources: [], messages, enums, services }
}

function recorded(name: string): Facts {
  return JSON.parse(readFileSync(new URL(`test/testdata/${name}`, packageRoot), 'utf8')) as Facts
}

/** Services of which only a part is defined here. The methods that are left out are listed, so that the test notices new ones. */
const leftOut: Readonly<Record<string, readonly string[]>> = {
  'etcdserverpb.KV': ['RangeStream'],
  'etcdserverpb.Maintenance': ['Downgrade', 'Hash'],
  'grpc.health.v1.Health': ['List'],
}

describe('our .proto files compared with the descriptors of kvproto, etcd and gRPC', () => {
  let ours: Facts
  let theirs: Facts

  beforeAll(() => {
    ours = ourFacts()
    const kvproto = recorded('kvproto-descriptors.json')
    const others = recorded('etcd-and-health-descriptors.json')
    theirs = {
      sources: [...kvproto.sources, ...others.sources],
      messages: { ...kvproto.messages, ...others.messages },
      enums: { ...kvproto.enums, ...others.enums },
      services: { ...kvproto.services, ...others.services },
    }
  })

  it('every message has exactly their fields: number, label, type, name, oneof', () => {
    const wrong: string[] = []
    for (const [name, fields] of Object.entries(ours.messages)) {
      const known = theirs.messages[name]
      if (known === undefined) wrong.push(`${name}: they have no such message`)
      else {
        for (const field of fields) if (!known.includes(field)) wrong.push(`${name}: ours only: ${field}`)
        for (const field of known) if (!fields.includes(field)) wrong.push(`${name}: missing: ${field}`)
      }
    }
    expect(wrong.sort()).toEqual(additions)
    expect(Object.keys(ours.messages).length).toBeGreaterThan(500)
  })

  it('every enum has exactly their values', () => {
    expect(Object.keys(ours.enums).filter((name) => !(name in theirs.enums))).toEqual(addedEnums)
    for (const [name, values] of Object.entries(ours.enums).filter(([name]) => name in theirs.enums))
      expect({ name, values }).toEqual({ name, values: theirs.enums[name] })
  })

  it('no message is missing from the packages that we define completely', () => {
    const whole = [
      ...[
        'coprocessor',
        'cdcpb',
        'deadlock',
        'disk_usage',
        'eraftpb',
        'errorpb',
        'keyspacepb',
        'kvrpcpb',
        'meta_storagepb',
        'metapb',
      ],
      ...['mvccpb', 'pdpb', 'raft_cmdpb', 'raft_serverpb', 'replication_modepb', 'tikvpb'],
    ]
    const missing = [...Object.keys(theirs.messages), ...Object.keys(theirs.enums)].filter(
      (name) =>
        whole.includes(name.split('.')[0]!) && ours.messages[name] === undefined && ours.enums[name] === undefined,
    )
    expect(missing).toEqual([])
  })

  it('every service method is defined, known as undefined, or left out by name', () => {
    for (const [service, methods] of Object.entries(ours.services)) {
      const known = theirs.services[service]!
      for (const [method, signature] of Object.entries(methods))
        expect(`${method} ${signature}`).toBe(`${method} ${known[method]}`)
      const undefinedHere = tiflashMethods
        .filter(({ path }) => path.startsWith(`/${service}/`))
        .map(({ path }) => path.split('/')[2]!)
      const accounted = [...Object.keys(methods), ...undefinedHere, ...(leftOut[service] ?? [])]
      expect({ service, methods: accounted.sort() }).toEqual({ service, methods: Object.keys(known).sort() })
    }
  })

  it('the known but undefined methods have the right kinds', () => {
    for (const { path, kind } of tiflashMethods) {
      const [, service, method] = path.split('/') as [string, string, string]
      const [input, output] = theirs.services[service]![method]!.split(' -> ') as [string, string]
      const streams = [input.startsWith('stream '), output.startsWith('stream ')].join()
      const kinds: Record<string, string> = {
        'false,false': 'unary',
        'true,false': 'client-stream',
        'false,true': 'server-stream',
        'true,true': 'bidi',
      }
      expect(`${path} ${kind}`).toBe(`${path} ${kinds[streams]}`)
    }
  })

  it('the method tables carry every defined method with its path and kind', () => {
    const tables = Object.entries(proto).filter(([name]) => name.endsWith('Methods') && name !== 'tiflashMethods')
    const listed = tables.flatMap(([, table]) => Object.values(table as Record<string, { path: string; kind: string }>))
    const expected = Object.entries(ours.services).flatMap(([service, methods]) =>
      Object.entries(methods).map(([method, signature]) => {
        const [input, output] = signature.split(' -> ') as [string, string]
        const kind = input.startsWith('stream ')
          ? output.startsWith('stream ')
            ? 'bidi'
            : 'client-stream'
          : output.startsWith('stream ')
            ? 'server-stream'
            : 'unary'
        return `/${service}/${method} ${kind}`
      }),
    )
    expect(listed.map(({ path, kind }) => `${path} ${kind}`).sort()).toEqual(expected.sort())
  })
})
