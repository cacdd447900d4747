import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { accessControl } from '@stratakv/access-control'
import { probeService } from '@stratakv/access-control/internal'
import { keyspaceKey } from '@stratakv/api-v2'
import { connect } from '@stratakv/client/grpc'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { accessModeRecord, grantRecords } from '@stratakv/cluster-records'
import { coprocessor } from '@stratakv/coprocessor'
import { emptyBytes, type MethodDefinition, type Rpc, sleep, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { keyspaceControl } from '@stratakv/keyspace-control'
import { healthMethods } from '@stratakv/proto'
import { Context } from '@stratakv/proto/kvrpcpb'
import { RequestHeader } from '@stratakv/proto/pdpb'
import { defaultModules, type Endpoints, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import {
  type Authority,
  type CertificateDirectory,
  certificateDirectory,
  createAuthority,
} from '../../packages/grpc/test/certificates.ts'

export const bytes = (text: string) => new TextEncoder().encode(text)
export const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

/** The IDs of the keyspaces. `shop` lies between two others. */
export const ids = { bank: 1, shop: 2, blog: 3 } as const
export const txnKey = (keyspace: keyof typeof ids, key: string) => keyspaceKey('txn', ids[keyspace], bytes(key))
export const rawKey = (keyspace: keyof typeof ids, key: string) => keyspaceKey('raw', ids[keyspace], bytes(key))

const initialGrants = {
  member: 'member',
  admin: 'admin',
  tidb: 'tidb',
  backup: 'backup',
  write: 'write:shop:2',
  read: 'read:shop:2',
  bank: 'write:bank:1',
}
const identities = [...Object.keys(initialGrants), 'node', 'node-2', 'stranger']

/** A CA with a certificate for each identity of the tests. */
export class Certificates implements AsyncDisposable {
  readonly directory: CertificateDirectory
  readonly authority: Authority

  private constructor(directory: CertificateDirectory, authority: Authority) {
    this.directory = directory
    this.authority = authority
  }

  static async create(): Promise<Certificates> {
    const [directory, authority] = [await certificateDirectory(), await createAuthority('test CA')]
    await directory.write('ca.pem', authority.cert)
    for (const name of identities) {
      const { cert, key } = await authority.issue({ name })
      await Promise.all([directory.write(`${name}.pem`, cert), directory.write(`${name}.key`, key)])
    }
    return new Certificates(directory, authority)
  }

  of(identity: string) {
    const { path } = this.directory
    return { caPath: path('ca.pem'), certPath: path(`${identity}.pem`), keyPath: path(`${identity}.key`) }
  }

  /** The configuration of a node in memory, on any free ports. */
  config(identity = 'node', { isEnabled = true } = {}) {
    const { caPath, certPath, keyPath } = this.of(identity)
    return {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'server.status-addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
      'security.ca-path': caPath,
      'security.cert-path': certPath,
      'security.key-path': keyPath,
      'security.access-control.enable': isEnabled,
      ...(isEnabled && { 'security.audit-log.filename': this.directory.path(`audit-${identity}.log`) }),
    } as const
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.directory.remove()
  }
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await sleep(systemClock(), 10)
}

export const modules = () => [...defaultModules(), accessControl(), keyspaceControl(), coprocessor()]

/** One node with access control, three keyspaces, and an identity that is named after each role. */
export class SharedCluster implements AsyncDisposable {
  readonly certificates: Certificates
  readonly node: StorageNode
  readonly endpoints: Endpoints
  readonly #rpcs = new Map<string, Rpc>()

  private constructor(certificates: Certificates, node: StorageNode, endpoints: Endpoints) {
    this.certificates = certificates
    this.node = node
    this.endpoints = endpoints
  }

  static async start(options: StorageNodeOptions = {}): Promise<SharedCluster> {
    const certificates = await Certificates.create()
    const node = await StorageNode.open({
      modules: modules(),
      ...options,
      config: { ...certificates.config(), ...options.config },
    })
    const cluster = new SharedCluster(certificates, node, await node.serve())
    for (const [identity, grants] of Object.entries(initialGrants)) await cluster.grant(identity, grants)
    if (node.store.apiVersion.name !== 'V2') return cluster
    for (const [name, id] of Object.entries(ids)) await node.store.pdHttp.callV2('POST', '/keyspaces/id', { name, id })
    // Five boundaries for the raw keys of the keyspaces, and five for the transactional ones.
    await until(async () => (await node.store.placementDriver.regionsInRange(emptyBytes, emptyBytes, 99)).length === 11)
    return cluster
  }

  get header(): RequestHeader {
    return RequestHeader.create({ clusterId: this.node.clusterId })
  }

  /** Changes a record. Unless `waits` is false, resolves when the node has applied the change. */
  async setRecord(name: string, value: string, { waits = true } = {}): Promise<void> {
    const records = this.node.store.records!
    const record = (await records.read(name)).find((each) => each.name === name)
    assert(await records.replace(name, record?.revision ?? 0, value))
    if (waits) await this.call('node', healthMethods.check, { service: probeService })
  }

  grant(identity: string, grants: string, options?: { waits: boolean }): Promise<void> {
    return this.setRecord(grantRecords.of(identity).name, grants, options)
  }

  setMode(mode: 'audit' | 'enforce'): Promise<void> {
    return this.setRecord(accessModeRecord.name, mode)
  }

  /** @param connection names a connection of its own */
  rpc(identity: string, connection = identity): Rpc {
    const deps = { clock: systemClock(), random: systemRandom() }
    if (!this.#rpcs.has(connection))
      this.#rpcs.set(connection, grpcRpc(deps, { security: this.certificates.of(identity) }))
    return this.#rpcs.get(connection)!
  }

  addressOf({ path }: { readonly path: string }): string {
    return /^\/(pdpb|keyspacepb|etcdserverpb|meta_storagepb)\./.test(path) ? this.endpoints.pd : this.endpoints.store
  }

  /** Sends a unary request, whose omitted fields have their defaults. */
  async call<Req, Res>(
    identity: string,
    method: MethodDefinition<Req, Res>,
    fields: NoInfer<Partial<Req>>,
  ): Promise<Res> {
    const empty = method.request.decode(emptyBytes)
    const header = /^\/(pdpb|keyspacepb)\./.test(method.path) && { header: this.header }
    return this.rpc(identity).unary(this.addressOf(method), method, { ...empty, ...header, ...fields })
  }

  http(identity: string, port: 'pd' | 'status', method: string, path: string, headers: Record<string, string> = {}) {
    const security = this.certificates.of(identity)
    return sendHttpRequest({ address: this.endpoints[port]!, method, path, headers, security, timeoutMs: 60_000 })
  }

  connect(identity: string, keyspace?: string): ReturnType<typeof connect> {
    return connect({ pd: [this.endpoints.pd], keyspace, grpc: { security: this.certificates.of(identity) } })
  }

  regionOf(key: Uint8Array) {
    const encoded = Buffer.from(encodeBytes(key))
    return this.node.store.regions.find(
      ({ startKey, endKey }) => encoded.compare(startKey) >= 0 && (endKey.length === 0 || encoded.compare(endKey) < 0),
    )!
  }

  /** The context of a request to the region of an unencoded key. */
  contextOf(key: Uint8Array): Context {
    const { id, epoch, peers } = this.regionOf(key)
    const peer = { id: peers[0]!.id, storeId: peers[0]!.storeId, role: 0, isWitness: false } as const
    return Context.create({ regionId: id, regionEpoch: { ...epoch }, peer, apiVersion: key[0] === 0x74 ? 0 : 2 })
  }

  async split(key: Uint8Array): Promise<void> {
    await this.node.store.pdHttp.change('POST', '/regions/split', {
      split_keys: [Buffer.from(encodeBytes(key)).toString('hex')],
    })
  }

  timestamp(): Promise<bigint> {
    return this.node.store.placementDriver.timestamps(1)
  }

  auditLog(): Record<string, unknown>[] {
    const lines = readFileSync(this.certificates.directory.path('audit-node.log'), 'utf8').split('\n')
    return lines.filter(Boolean).map((line) => JSON.parse(line))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const rpc of this.#rpcs.values()) await rpc.close()
    await this.node.close()
    await this.certificates[Symbol.asyncDispose]()
  }
}
