import { stat } from 'node:fs/promises'
import type { Socket } from 'node:net'
import type { ClientOptions, TikvClient } from '@stratakv/client'
import { type Clock, composeTimestamp } from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { createHttpListener } from '@stratakv/grpc/http-listener'
import { lockFileName, socketFileName } from '../data-directory/data-directory.ts'
import { DataDirectoryError } from '../data-directory/data-directory-error.ts'
import { cdc } from '../modules/cdc.ts'
import { resolvedTs } from '../modules/resolved-ts.ts'
import { type AssembledNode, assembleNode } from '../node/assemble-node.ts'
import { createUnexpectedErrorLogger } from '../node/ports.ts'
import { type NodeRuntime, withRuntime } from '../node/runtime.ts'
import { productVersion } from '../node/version.ts'
import type { Parts } from '../parts/parts.ts'
import type { Store } from '../store/store.ts'
import { type DirectoryListener, type Greeting, listenInDirectory, protocolVersion } from './directory-socket.ts'
import { localCommit } from './local-commit.ts'
import { maintenance } from './maintenance.ts'
import { embeddedDefaults, reserveBytesOf, type Settings } from './settings.ts'

export interface EmbeddedOptions {
  /** The first opener of a directory in a thread provides the node's clock. */
  readonly clock: Clock
  /** Config keys in any form that the reference documents. */
  readonly config?: Settings | undefined
  /** Fails instead of creating a database. */
  readonly mustExist?: boolean | undefined
  /** The caller will not write, so a directory that cannot be written to is acceptable. Implies `mustExist`. */
  readonly readOnly?: boolean | undefined
  /** For a command that works on an application's directory. It removes no old versions, and accepts any settings. */
  readonly isTool?: boolean | undefined
}

/** Calls in flight from other processes get this long when the owner closes. They are retried on the next owner. */
const closeGracePeriodMs = 100

/** The nodes of this thread, by the identity of their lock file. A path would not notice a replaced directory. */
const nodesByLock = new Map<string, LocalNode>()

async function lockIdentity(directory: string): Promise<string | undefined> {
  const file = await stat(`${directory}/${lockFileName}`, { bigint: true }).catch(() => undefined)
  return file && `${file.dev}:${file.ino}`
}

/** Root may write to any directory, but the user of the database could not write to the files that root creates. */
async function checkSameUser(directory: string): Promise<void> {
  // The socket has just been created. Some file systems do not give new files to root.
  const [lock, socket] = await Promise.all([
    stat(`${directory}/${lockFileName}`),
    stat(`${directory}/${socketFileName}`),
  ])
  if (lock.uid === socket.uid) return
  throw new DataDirectoryError(
    'SERVER_DATA_DIRECTORY_OWNER',
    `${directory} belongs to user ${lock.uid}, whom the files of root would lock out: run as that user, or change the owner of all its files`,
  )
}

export function clientOptionsOf({ hasKeyspaces }: Greeting): ClientOptions {
  return { keyspace: hasKeyspaces ? { id: 0, name: 'DEFAULT' } : undefined, retriesDiskFull: false }
}

/** The node of an embedded database, which the openers in this thread share. It closes when the last one releases it. */
export class LocalNode {
  readonly store: Store
  readonly client: TikvClient
  readonly greeting: Greeting
  /** Called when the node has failed, and has closed so that any opener can take over. */
  readonly failureListeners = new Set<() => void>()
  /** The number of writes that the node has applied. */
  writeCount = 0
  readonly #runtime: NodeRuntime
  readonly #node: AssembledNode
  readonly #listener: DirectoryListener | undefined
  #server: Promise<RpcServer> | undefined
  #referenceCount = 1
  #lastWrite = { count: 0, unixMs: 0 }

  private constructor(
    runtime: NodeRuntime,
    node: AssembledNode,
    listener: DirectoryListener | undefined,
    settings: Settings | undefined,
  ) {
    const { store } = node
    this.#runtime = runtime
    this.#node = node
    this.#listener = listener
    this.store = store
    const [clusterId, hasKeyspaces] = [`${store.clusterId}`, store.apiVersion.name === 'V2']
    const { pid } = process
    this.greeting = { protocol: protocolVersion, version: productVersion, pid, clusterId, hasKeyspaces, settings }
    this.client = runtime.stack.use(
      store.createClient({ ...clientOptionsOf(this.greeting), localCommit: localCommit(store) }),
    )
    store.observe({ onWrite: () => void this.writeCount++ })
    listener?.serve({ greeting: this.greeting, accept: (socket) => this.#accept(socket) })
    void node.failed.then(async () => {
      await this.#close().catch(() => {})
      for (const notify of this.failureListeners) notify()
    })
  }

  /** Returns a new reference to the node that this thread has open in `directory`, if there is one. */
  static async find(directory: string): Promise<LocalNode | undefined> {
    return nodesByLock.get((await lockIdentity(directory)) ?? '')?.retain()
  }

  /**
   * @param directory `undefined` for a node in memory
   * @param settings `undefined` for a tool
   * @throws the errors of `StorageNode.open`
   */
  static async open(directory: string | undefined, clock: Clock, settings: Settings | undefined): Promise<LocalNode> {
    let local: LocalNode | undefined
    const gc = maintenance({
      mayShortenLifeTime: settings?.['gc.life-time'] === undefined,
      unixMs: () => local!.unixMs(),
      lastWriteMs: () => local!.#lastWriteMs(),
    })
    const location =
      directory === undefined ? ({ 'storage.engine': 'memory' } as const) : { 'storage.data-dir': directory }
    const config = { ...embeddedDefaults, ...(settings ?? { 'gc.enable': false }), ...location }
    // The event loop delay serves only to balance leaders, and measuring it wakes the application 100 times a second.
    const eventLoop: Parts['eventLoop'] = async ({ createDefault }) => ({ schedule: (await createDefault()).schedule })
    const options = { config, modules: [resolvedTs(), cdc(), gc], parts: { clock: () => clock, eventLoop } }
    return withRuntime(options, async (runtime) => {
      let listener: DirectoryListener | undefined
      const onLocked = async () => {
        const { context, stack } = runtime
        const { capacityBytes } = await context.fileSystem.diskSpace(directory!)
        if (settings?.['storage.reserve-space'] === undefined)
          context.config.resolve({ 'storage.reserve-space': reserveBytesOf(capacityBytes) })
        // Some file systems have no sockets. The database works there too, but other processes get an error.
        listener = await listenInDirectory(directory!).catch(() => undefined)
        stack.defer(() => listener?.close())
        if (listener !== undefined && process.geteuid?.() === 0) await checkSameUser(directory!)
      }
      const readPdTime = async () => composeTimestamp(pdUnixMs(runtime), 0)
      const node = await assembleNode(runtime, { onLocked, readPdTime })
      local = new LocalNode(runtime, node, listener, settings)
      const identity = directory && (await lockIdentity(directory))
      if (identity && !runtime.closing.aborted) {
        nodesByLock.set(identity, local)
        runtime.closing.addEventListener('abort', () => nodesByLock.delete(identity))
      }
      return local
    })
  }

  get isClosed(): boolean {
    return this.#runtime.closing.aborted
  }

  /** PD's time. Unlike a timestamp, it never needs a write to the disk. */
  unixMs(): number {
    return pdUnixMs(this.#runtime)
  }

  retain(): this {
    this.#referenceCount++
    return this
  }

  async release(): Promise<void> {
    if (--this.#referenceCount === 0) await this.#close()
  }

  #close(): Promise<void> {
    this.#listener?.suspend()
    return this.#runtime.close()
  }

  /** Reading the time for each write would be too expensive, so this is the first call that has seen the write. */
  #lastWriteMs(): number {
    if (this.#lastWrite.count !== this.writeCount) this.#lastWrite = { count: this.writeCount, unixMs: this.unixMs() }
    return this.#lastWrite.unixMs
  }

  /** The gRPC server starts with the first connection, which most databases never get. */
  #accept(socket: Socket): void {
    this.#server ??= this.#startServer()
    this.#server.then(
      (server) => server.accept(socket),
      () => socket.destroy(),
    )
  }

  async #startServer(): Promise<RpcServer> {
    const { context, modules, pd, responseQuota } = this.#runtime
    const config = context.config.current
    const { pdServices } = await import('@stratakv/pd-server/service')
    const methods = [...this.#node.methods, ...pdServices(pd.leader!()!, context)]
    const onUnexpectedError = createUnexpectedErrorLogger(context.logger)
    // Whoever can connect could also write to the files.
    const authorize = async () => undefined
    const http1 = createHttpListener({ router: () => modules.router('pd'), authorize, onUnexpectedError })
    const server = await startRpcServer(
      { clock: context.clock, methods, http1, onUnexpectedError },
      {
        host: '',
        port: undefined,
        unreadResponses: { total: responseQuota, maxConnectionBytes: responseQuota.limitBytes / 4 },
        maxReceiveBytes: config['server.grpc-receive-size-max'],
        maxConcurrentStreams: config['server.grpc-concurrent-stream'],
      },
    )
    this.#node.portStack.defer(() => server.close(closeGracePeriodMs))
    return server
  }
}

function pdUnixMs({ pd }: NodeRuntime): number {
  return pd.leader!()!.unixMs()
}
