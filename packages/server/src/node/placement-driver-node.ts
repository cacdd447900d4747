import type { ClusterRecords, PlacementDriver } from '@stratakv/core'
import { ClosedError, type ClusterId, InvalidArgumentError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import type { Config } from '../config/keys.ts'
import type { Module } from '../contracts/module.ts'
import { memberIdOf, type NodePd, openEmbeddedPd, transferPdLeadership } from '../pd/node-pd.ts'
import { DisposalStack } from '../runtime/disposal-stack.ts'
import { Ports } from '../runtime/ports.ts'
import { RunCounter } from '../runtime/run-counter.ts'
import {
  type NodeOptions,
  type NodeRuntime,
  nodeOptionChecks,
  setUpModules,
  startupError,
  withRuntime,
} from '../runtime/runtime.ts'
import { watchAccessMode } from './access-mode.ts'

/** Options of a standalone PD. Config keys and modules that concern only stores have no effect. */
export interface PlacementDriverNodeOptions extends NodeOptions {
  /** Directory for PD's metadata, created if missing. Required, but not allowed if `storage.engine` is `memory`. */
  readonly directory?: string | undefined
}

const optionsCheck = is.options<PlacementDriverNodeOptions>({ ...nodeOptionChecks, directory: is.string })

/**
 * A standalone PD, without a store. Stores connect to it through `pd.endpoints`. With `embedded-pd.join`, it is one of
 * several members, and PD is available while a majority of them is up. Otherwise it is the only member, and
 * transactions wait while it is down.
 *
 * @example
 * ```ts
 * import { PlacementDriverNode } from '@stratakv/server'
 *
 * const config = { 'embedded-pd.addr': '127.0.0.1:0' }
 * const pd = await PlacementDriverNode.open({ directory: './pd', config })
 * console.log((await pd.serve()).address) // for the stores' `pd.endpoints`
 * await pd.close()
 * ```
 */
export class PlacementDriverNode implements AsyncDisposable {
  /**
   * Resolves with the cause if the cluster turns on access control and this node lacks it. With `embedded-pd.join`, it
   * also resolves if this member's disk fails or it is removed from PD.
   */
  readonly failed: Promise<Error>
  #fail: (cause: Error) => void = () => {}
  readonly #runtime: NodeRuntime
  readonly #ports: Ports
  readonly #portStack: DisposalStack
  readonly #pd: NodePd
  #served: Promise<{ readonly address: string; readonly clusterId: ClusterId }> | undefined

  private constructor(runtime: NodeRuntime, ports: Ports, pd: NodePd) {
    this.#runtime = runtime
    this.#ports = ports
    this.#pd = pd
    this.failed = new Promise((resolve) => {
      this.#fail = resolve
      void pd.member?.failed.then(resolve)
    })
    this.#portStack = new DisposalStack(runtime.context.logger)
    runtime.stack.defer(() => this.#portStack.dispose())
    runtime.drainStack.defer(() => this.#served?.catch(() => {}))
    runtime.drainStack.defer(() => transferPdLeadership(pd.member, runtime.context.logger))
    // The port of a member is open already.
    runtime.drainStack.use(new RunCounter(runtime.context, [pd.counted])).start()
  }

  /**
   * Opens PD's metadata. With `embedded-pd.join`, it also opens the PD port, but does not wait for the other members.
   *
   * @throws InvalidArgumentError, ConfigValueError, CompositionError, SERVER_JOIN_ADDRESS, SERVER_ADDRESS_IN_USE,
   * FileLockedError, PD_METADATA_CORRUPTION, FileIoError. On failure, everything is closed.
   */
  static async open(options: PlacementDriverNodeOptions): Promise<PlacementDriverNode> {
    checkArgument('options', options, is.record)
    checkArgument('options', options, optionsCheck)
    return withRuntime(options, async (runtime) => {
      const { config, fileSystem } = runtime.context
      const isMemory = config.current['storage.engine'] === 'memory'
      if (!isMemory) checkArgument('options.directory', options.directory, is.nonEmptyString)
      else if (options.directory !== undefined)
        throw new InvalidArgumentError('options.directory', 'must be omitted with storage.engine = "memory"')
      const dataDir = options.directory
      await fileSystem.createDirectory(dataDir ?? '/pd')
      await setUpModules(runtime, { dataDir, hasStore: false, isEmbedded: false })
      const ports = new Ports(runtime)
      return new PlacementDriverNode(runtime, ports, await openEmbeddedPd(runtime, ports, dataDir ?? '/pd'))
    })
  }

  /** The PD instance. `undefined` while another member is the leader, or there is no leader. */
  get placementDriver(): (PlacementDriver & { readonly records: ClusterRecords }) | undefined {
    return this.#runtime.pd.leader?.()
  }

  /** The ID of this PD member. */
  get memberId(): number {
    return memberIdOf(this.#pd)!
  }

  get config(): Config {
    return this.#runtime.context.config.current
  }

  /** Returns what a module's `setup` returned. @throws CompositionError if the node does not have the module */
  module<Api>(module: Module<Api> | string): Api {
    return this.#runtime.modules.api(module)
  }

  /**
   * Listens at `embedded-pd.addr` and waits for a PD leader. Repeated calls return the same result.
   *
   * @returns the address as `host:port`, with the bound port, and the id of the cluster
   * @throws SERVER_ADDRESS_IN_USE, GRPC_LISTEN, SecurityFilesError, PD_JOIN_LIST, ClosedError, or the reason of
   * `options.signal` if it aborts the wait
   */
  async serve(): Promise<{ readonly address: string; readonly clusterId: ClusterId }> {
    if (this.#runtime.closing.aborted) throw new ClosedError('PD')
    this.#served ??= this.#serve().catch(async (error) => {
      await this.#portStack.disposeAndLog()
      throw startupError(error, this.#runtime.options.signal)
    })
    return this.#served
  }

  async #serve() {
    const { modules, logBackend } = this.#runtime
    const client = await this.#pd.connect()
    return this.#pd.withStartupRetries(async () => {
      void (await watchAccessMode(this.#runtime)).failed.then(this.#fail)
      const address = await this.#pd.serve!(this.#portStack)
      await modules.run('onServe', { pd: this.#ports.url('pd', address) })
      logBackend()
      return { address, clusterId: await client.clusterId() }
    })
  }

  /** Transfers PD leadership, terminates in-flight RPCs and releases the directory. Idempotent. */
  close(): Promise<void> {
    return this.#runtime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** `node.placementDriver` with its internal API. */
export function embeddedPdOf(node: PlacementDriverNode): EmbeddedPlacementDriver | undefined {
  return node.placementDriver as EmbeddedPlacementDriver | undefined
}
