import { probeService, readPolicy } from '@stratakv/access-control/internal'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { accessModeRecord, type Grant, grantRecords } from '@stratakv/cluster-records'
import { type ChannelSecurityOptions, RpcStatusError, rpcStatus, systemClock, systemRandom } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { healthMethods } from '@stratakv/proto'
import { HealthCheckResponse_ServingStatus as ServingStatus } from '@stratakv/proto/health'
import { rotateToken } from '@stratakv/server/internal'
import { CommandError } from './command-error.ts'

const probeTimeoutMs = 5000

export interface NodeProblem {
  readonly address: string
  /** False if the node did not respond. */
  readonly lacksAccessControl: boolean
  readonly message: string
}

/** Reads and changes the access control records of a cluster. */
export class AccessCluster implements AsyncDisposable {
  readonly #rpc
  readonly #pd: PdClient
  readonly #http: PdHttpClient

  constructor(endpoints: readonly string[], security: ChannelSecurityOptions | undefined) {
    const deps = { clock: systemClock(), random: systemRandom() }
    this.#rpc = grpcRpc(deps, security === undefined ? {} : { security })
    this.#pd = new PdClient({ ...deps, rpc: this.#rpc }, { endpoints, failFast: true })
    this.#http = new PdHttpClient({ endpoints, security })
  }

  policy(): ReturnType<typeof readPolicy> {
    return readPolicy(this.#pd.records)
  }

  /** Returns `undefined` if there is no such keyspace. Loading it also makes PD split the regions at its boundaries. */
  async keyspace(name: string, { mayCreate = false } = {}): Promise<Grant['keyspace']> {
    if (!(await this.policy()).hasKeyspaces) return name === 'DEFAULT' ? { name, id: 0 } : undefined
    const found = await this.#pd.keyspace(name)
    if (found !== undefined || !mayCreate) return found && { name, id: found.id }
    return { name, id: (await this.#http.callV2<{ id: number }>('POST', '/keyspaces', { name })).id }
  }

  /**
   * Changes the grants of an identity. Its record stays after the last revocation, so that a restore does not undo that.
   * @param change gets `undefined` if the identity has never had grants, and may be called several times
   */
  async update(identity: string, change: (grants: readonly Grant[] | undefined) => readonly Grant[]): Promise<void> {
    const record = grantRecords.of(identity)
    for (;;) {
      const stored = await record.readRaw(this.#pd.records)
      const grants = change(stored && (record.tryDecode(stored.text) ?? []))
      if (record.encode(grants) === stored?.text) return
      if (await record.replace(this.#pd.records, stored?.revision ?? 0, grants)) return
    }
  }

  /** @throws STRATAKV_ACCESS for `enforce`, if a node has no access control or cannot be asked */
  async setMode(mode: 'audit' | 'enforce', { ignoresUnreachable = false } = {}): Promise<void> {
    const problems = mode === 'audit' ? [] : await this.sync()
    const blocking = problems.filter(({ lacksAccessControl }) => lacksAccessControl || !ignoresUnreachable)
    if (blocking.length > 0) {
      const advice = 'Restart each node with security.access-control.enable = true. --force skips nodes that are down'
      throw new CommandError('STRATAKV_ACCESS', `${blocking.map(({ message }) => message).join('; ')}. ${advice}`)
    }
    await accessModeRecord.write(this.#pd.records, mode)
  }

  /** Invalidates the cluster token, which every administrator can read. */
  async rotateToken(): Promise<void> {
    await rotateToken(this.#pd.records, systemRandom())
  }

  /** Lists the nodes now, and returns a function that waits until each has applied the latest records. */
  async prepareSync(): Promise<() => Promise<NodeProblem[]>> {
    const addresses = await this.#addresses()
    return async () => (await Promise.all(addresses.map((address) => this.#probe(address)))).flat()
  }

  async sync(): Promise<NodeProblem[]> {
    return (await this.prepareSync())()
  }

  /** The responding nodes that take an identity for a member whatever its grants are, because of their configuration. */
  async nodesThatTrust(identity: string): Promise<string[]> {
    const request = { service: `${probeService}/${identity}` }
    const ask = (address: string) =>
      Promise.resolve(this.#rpc.unary(address, healthMethods.check, request, { timeoutMs: probeTimeoutMs })).then(
        ({ status }) => (status === ServingStatus.SERVING ? [address] : []),
        () => [],
      )
    return (await Promise.all((await this.#addresses()).map(ask))).flat()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#pd.close()
    await this.#rpc.close()
  }

  async #addresses(): Promise<string[]> {
    const stores = (await this.#pd.isBootstrapped()) ? await this.#pd.stores({ includeTombstones: false }) : []
    const members = (await this.#pd.members()).map(({ clientUrls }) => new URL(clientUrls[0]!).host)
    return [...members, ...stores.map(({ address }) => address)]
  }

  async #probe(address: string): Promise<NodeProblem[]> {
    try {
      await this.#rpc.unary(address, healthMethods.check, { service: probeService }, { timeoutMs: probeTimeoutMs })
      return []
    } catch (error) {
      const lacksAccessControl = error instanceof RpcStatusError && error.status === rpcStatus.notFound
      const reason = lacksAccessControl ? 'runs without access control' : `has not confirmed: ${errorMessage(error)}`
      return [{ address, lacksAccessControl, message: `${address} ${reason}` }]
    }
  }
}
