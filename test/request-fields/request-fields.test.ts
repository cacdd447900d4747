import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { coprocessor } from '@stratakv/coprocessor'
import { GetMembersRequest, GetMembersResponse, RequestHeader } from '@stratakv/proto/pdpb'
import { defaultModules, StorageNode } from '@stratakv/server'
import protobuf from 'protobufjs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { GrpcProbe } from '../grpc-probe.ts'
import { tableRows } from '../markdown-table.ts'
import { hints } from './hints.ts'
import { honored } from './honored.ts'
import { type Fields, internalMethods, rejected, unknownEnumValues } from './rejected.ts'

const root = join(import.meta.dirname, '..', '..')
const protoDirectory = join(root, 'packages', 'proto', 'proto')
const schema = new protobuf.Root()
for (const file of readdirSync(protoDirectory)) {
  protobuf.parse(readFileSync(join(protoDirectory, file), 'utf8'), schema, { keepCase: true })
}
schema.resolveAll()

// compat-page.test.ts checks this table against a running node.
const servedPaths = tableRows(readFileSync(join(root, 'docs', 'compat.md'), 'utf8'), '## RPCs')
  .filter(([, status]) => status !== 'unimplemented')
  .map(([path]) => path!)

function methodAt(path: string): protobuf.Method {
  const [, service, method] = path.split('/')
  return schema.lookupService(service!).methods[method!]!
}

const nameOf = (type: protobuf.ReflectionObject, member: unknown) => `${type.fullName.slice(1)}.${member}`
const expand = ([type, names]: readonly string[]) => names!.split(/\s+/).map((name) => `${type}.${name}`)

describe('the fields and enum values of served requests', () => {
  const notHonoured = [...hints.flatMap(expand), ...new Set(rejected.map(([name]) => name))]
  const classified = [...Object.entries(honored).flatMap(expand), ...notHonoured]
  const reachable = new Set<string>()
  const visit = (type: protobuf.Type | protobuf.Enum) => {
    for (const member of Object.keys(type instanceof protobuf.Enum ? type.values : type.fields)) {
      const name = nameOf(type, member)
      if (reachable.has(name)) continue
      reachable.add(name)
      const nested = type instanceof protobuf.Type && type.fields[member]!.resolvedType
      if (nested && !notHonoured.includes(name)) visit(nested)
    }
  }
  for (const path of servedPaths) if (!internalMethods.includes(path)) visit(methodAt(path).resolvedRequestType!)

  it('are each honored, rejected or a hint', () => {
    expect([...reachable].filter((name) => !classified.includes(name))).toEqual([])
  })

  it('have no duplicate or obsolete classification', () => {
    expect(classified.filter((name, index) => !reachable.has(name) || classified.indexOf(name) !== index)).toEqual([])
  })
})

/** A copy of `message` without the field or enum value `name`, at any depth. */
function without(name: string, type: protobuf.Type, message: Fields): Fields {
  const entries = Object.entries(message).flatMap(([field, value]) => {
    const nested = type.fields[field]!.resolvedType
    if (nameOf(type, field) === name || (nested instanceof protobuf.Enum && nameOf(nested, value) === name)) return []
    if (!(nested instanceof protobuf.Type)) return [[field, value]]
    const strip = (item: unknown) => without(name, nested, item as Fields)
    return [[field, Array.isArray(value) ? value.map(strip) : strip(value)]]
  })
  return Object.fromEntries(entries)
}

describe('a node', () => {
  let node: StorageNode
  let store: GrpcProbe
  let pd: GrpcProbe
  /** Field 1 of PD's requests, encoded by our own codec: protobufjs may round the 64-bit cluster ID. */
  let header: Uint8Array
  let context: Fields = {}

  async function call(path: string, request: Fields) {
    const { resolvedRequestType: input, resolvedResponseType: output } = methodAt(path)
    const message = input!.fromObject({ ...request, context: { ...context, ...(request.context as Fields) } })
    const port = /^\/(tikvpb|deadlock|cdcpb)\./.test(path) ? store : pd
    const body = input!.encode(message).finish()
    const { detail, messages } = await port.call(path, input!.fields.header ? Buffer.concat([header, body]) : body)
    return { detail, response: messages[0] && output!.decode(messages[0]).toJSON() }
  }

  beforeAll(async () => {
    const anyPort = '127.0.0.1:0'
    node = await StorageNode.open({
      defaultApiVersion: 1,
      modules: [...defaultModules(), coprocessor()],
      config: {
        'storage.engine': 'memory',
        'server.addr': anyPort,
        'embedded-pd.addr': anyPort,
      },
    })
    const endpoints = await node.serve()
    store = new GrpcProbe(endpoints.store)
    pd = new GrpcProbe(endpoints.pd)
    const { clusterId } = GetMembersResponse.decode((await pd.call('/pdpb.PD/GetMembers')).messages[0]!).header!
    header = GetMembersRequest.encode({ header: RequestHeader.create({ clusterId }) })
    const { region } = (await call('/pdpb.PD/GetRegion', {})).response!
    context = { region_id: region.id, region_epoch: region.region_epoch, peer: region.peers[0] }
  })
  afterAll(async () => {
    store[Symbol.dispose]()
    pd[Symbol.dispose]()
    await node.close()
  })

  it.each([...rejected, ...unknownEnumValues])('rejects %s in %s', async (name, path, request, error) => {
    expect(JSON.stringify(await call(path, request))).toContain(error)
    // The error must be caused by this field, and not by the rest of the request.
    const control = without(name, methodAt(path).resolvedRequestType!, request)
    expect(JSON.stringify(await call(path, control))).not.toContain(error)
  })

  it.each(internalMethods)('rejects clients of %s', async (path) => {
    expect((await call(path, {})).detail).toContain('only accepts Raft messages from other StrataKV stores')
  })

  it('returns the list of global GC barriers only on request', async () => {
    for (const include of [true, false]) {
      const { response } = await call('/pdpb.PD/GetGCState', { include_global_gc_barriers: include })
      expect(response!.global_gc_barriers).toEqual(include ? {} : undefined)
    }
  })
})
