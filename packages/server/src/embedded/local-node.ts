import { stat } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { inspect } from 'node:util'
import type { LocalCommit } from '@stratakv/client/internal'
import { type Clock, type Logger, type Rpc, silentLogger, type Timestamp } from '@stratakv/core'
import { assert, checksInvariants, errorMessage } from '@stratakv/core/internal'
import { getErrno, toFileError } from '@stratakv/file-io/internal'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { CompositionError } from '../config/composition-error.ts'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { Module } from '../contracts/module.ts'
import { lockFileName, socketFileName } from '../data-directory/data-directory.ts'
import { DataDirectoryError } from '../data-directory/data-directory-error.ts'
import type { DataSettings, SavedSettings } from '../data-directory/marker.ts'
import { checkReaderSettings, splitSettings, toSavedSettings } from '../data-directory/saved-settings.ts'
import { type AssembledNode, assembleNode } from '../node/assemble-node.ts'
import type { Parts } from '../parts/parts.ts'
import { type NodeRuntime, withRuntime } from '../runtime/runtime.ts'
import { productVersion } from '../runtime/version.ts'
import { clientMethods } from '../store/client-methods.ts'
import type { Composition } from './composition.ts'
import { warnIfClockIsAhead } from './database-time.ts'
import {
  type DirectoryListener,
  type Greeting,
  listenInDirectory,
  ownerAddress,
  protocolVersion,
} from './directory-socket.ts'
import { localCommit } from './local-commit.ts'
import { embeddedDefaults, reserveBytesOf, type Settings } from './settings.ts'

export interface EmbeddedOptions {
  /** The first opener of a directory in a thread provides the node's clock. */
  readonly clock: Clock
  /** Config keys in any form that the reference documents. */
  readonly config?: Settings | undefined
  /** In addition to the default modules. */
  readonly modules?: readonly Module[] | undefined
  readonly parts?: Parts | undefined
  /** Fails instead of creating a database. */
  readonly mustExist?: boolean | undefined
  /**
   * The caller will not write, so a directory that cannot be written to is acceptable. As the owner, it removes no old
   * versions, saves no settings, does not move the time, and steps down for whoever writes. Implies `mustExist`.
   */
  readonly readOnly?: boolean | undefined
  /** For a command that works on an application's directory. It removes no old versions, and steps down for a writer. */
  readonly isTool?: boolean | undefined
}

export type OpenerRole = 'writer' | 'reader' | 'tool'

export interface Opener {
  readonly role: OpenerRole
  /** True for a reader, and for a tool that only reads. */
  readonly isReadOnly: boolean
  /** True if the previous owner had a socket. */
  readonly hasSeenSocket: boolean
  /** The settings that are saved in the directory apply to the keys that these lack. */
  readonly settings: Settings
  readonly composition: Composition
}

/** Whether `owner` has to step down for `opener`. @throws CompositionError if a tool cannot replace it */
export function mustStepDown(owner: Greeting, opener: Opener): boolean {
  if (opener.role === 'writer') return owner.yieldsToWriters === true
  if (opener.isReadOnly || !owner.isReadOnly) return false

  const missing = owner.components.find((name) => !opener.composition.components.includes(name))
  if (missing === undefined) return true
  throw new CompositionError(
    missing,
    `process ${owner.pid} has it, but has the directory open only for reading: open it for writing there first`,
  )
}

/** The nodes of this thread, by the identity of their lock file. A path would not notice a replaced directory. */
const nodesByLock = new Map<string, LocalNode>()

async function lockIdentity(directory: string): Promise<string | undefined> {
  const file = await stat(`${directory}/${lockFileName}`, { bigint: true }).catch(() => undefined)
  return file && `${file.dev}:${file.ino}`
}

const exhaustionErrnos = new Set(['EMFILE', 'ENFILE', 'ENOSPC', 'EDQUOT', 'ENOMEM', 'ENOBUFS'])

/**
 * Some file systems have no sockets, and say so with various errors. The database works there too, but other processes
 * get an error.
 *
 * @throws if the error is known to be a fault, because an owner without a socket would lock the others out after it has passed
 */
async function listenIfSupported(directory: string, { hasSeenSocket }: Opener): Promise<DirectoryListener | undefined> {
  try {
    return await listenInDirectory(directory)
  } catch (error) {
    if (!hasSeenSocket && !exhaustionErrnos.has(getErrno(error) ?? '')) return undefined
    throw toFileError(error, `${directory}/${socketFileName}`, 'listen')
  }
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

/**
 * The node of an embedded database, which the openers in this thread share. It closes when the last one releases it.
 * Readers do not keep a writer's node open, because it would go on deleting data, with settings that nobody could change.
 */
export class LocalNode {
  readonly store: InternalStore
  /** `undefined` if a module intercepts requests, because a local commit is not one. */
  readonly commit: LocalCommit | undefined
  readonly greeting: Greeting
  /** Called when the node has failed or stepped down, and has closed so that any opener can take over. */
  readonly closeListeners = new Set<() => void>()
  /** The number of writes that the node has applied. */
  writeCount = 0
  /** Why the node has closed, if it has failed. */
  failure: Error | undefined
  readonly #runtime: NodeRuntime
  readonly #node: AssembledNode
  readonly #listener: DirectoryListener | undefined
  #server: ReturnType<AssembledNode['serveSockets']> | undefined
  #rpc: Rpc | undefined
  /** The number of handles that have retained the node and not yet released it. */
  #referenceCount = 0
  /** How many of them are readers. Invariant: `0 <= #readerCount <= #referenceCount`. */
  #readerCount = 0

  private constructor(
    runtime: NodeRuntime,
    node: AssembledNode,
    listener: DirectoryListener | undefined,
    { settings, role, isReadOnly, composition }: Opener,
  ) {
    const { store } = node
    this.#runtime = runtime
    this.#node = node
    this.#listener = listener
    this.store = store

    const [clusterId, hasKeyspaces] = [`${store.clusterId}`, store.apiVersion.hasKeyspaces]
    const { pid } = process
    const engine = node.engineImplementation.name
    this.greeting = {
      protocol: protocolVersion,
      version: productVersion,
      pid,
      clusterId,
      hasKeyspaces,
      settings: role === 'tool' ? undefined : { ...settings, ...(engine !== 'custom' && { 'storage.engine': engine }) },
      components: composition.components,
      yieldsToWriters: role !== 'writer',
      isReadOnly,
      hasSocket: listener !== undefined,
    }

    const isIntercepted = runtime.modules.hasInterceptors('storeMethod', 'command', 'kvPrewrite')
    this.commit = isIntercepted ? undefined : localCommit(store)
    store.observe({ onWrite: () => void this.writeCount++ })

    listener?.serve({
      greeting: this.greeting,
      accept: (socket) => this.#accept(socket),
      onStepDownRequest: () => {
        if (role !== 'writer') void this.#abandon()
      },
    })
    void node.failed.then((error) => this.#onFailed(error))
  }

  /**
   * Returns a new reference to the node that this thread has open in `directory`, if there is one. A node that has
   * to step down for `opener` does that instead.
   */
  static async find(directory: string, opener: Opener): Promise<LocalNode | undefined> {
    const node = nodesByLock.get((await lockIdentity(directory)) ?? '')
    if (node === undefined || !mustStepDown(node.greeting, opener)) return node?.retain(opener.role)
    await node.#abandon()
    return undefined
  }

  /**
   * @param directory `undefined` for a node in memory
   * @throws the errors of `StorageNode.open`
   */
  static async open(directory: string | undefined, clock: Clock, opener: Opener): Promise<LocalNode> {
    const { settings: given, role, composition } = opener
    let settings = given
    let local: LocalNode | undefined
    const location =
      directory === undefined ? ({ 'storage.engine': 'memory' } as const) : { 'storage.data-dir': directory }
    const overrides: DataSettings = role === 'writer' ? {} : { 'gc.enable': false }
    const config = { ...embeddedDefaults, ...given, ...overrides, ...location }

    // The event loop delay serves only to balance leaders, and measuring it wakes the application 100 times a second.
    const eventLoop: Parts['eventLoop'] = async ({ createDefault }) => ({ schedule: (await createDefault()).schedule })
    const parts = { clock: () => clock, eventLoop, ...composition.parts }
    const options = {
      config,
      modules: composition.modules,
      parts,
      ...(composition.components.length > 0 && { logger: warningLogger() }),
    }

    return withRuntime(options, async (runtime) => {
      let listener: DirectoryListener | undefined
      const onLocked = async (saved: SavedSettings | undefined) => {
        const { context, stack } = runtime
        if (role === 'reader') checkReaderSettings(context.config.schema, given, saved?.values ?? {})
        const { data } = splitSettings({ ...saved?.values, ...given })
        settings = { ...given, ...data }
        context.config.resolve({ ...data, ...overrides })
        const { capacityBytes } = await context.fileSystem.diskSpace(directory!)
        if (settings['storage.reserve-space'] === undefined)
          context.config.resolve({ 'storage.reserve-space': reserveBytesOf(capacityBytes) })

        listener = await listenIfSupported(directory!, opener)
        stack.defer(() => listener?.close())
        if (listener !== undefined && process.geteuid?.() === 0) await checkSameUser(directory!)
        return role === 'writer' ? toSavedSettings('application', data) : saved
      }

      const node = await assembleNode(runtime, {
        onLocked,
        ignoresWallClock: opener.isReadOnly,
        onTimeJump:
          directory === undefined
            ? undefined
            : (jumpMs) => warnIfClockIsAhead(directory, runtime.context.clock.unixMs(), jumpMs),
        unixMs: () => pdUnixMs(runtime),
        previousStaleTimeMs: () => runtime.pd.leader!()!.previousStaleTimeMs,
        writeCount: () => local?.writeCount ?? 0,
        isSet: (key) => settings[key] !== undefined,
      })

      local = new LocalNode(runtime, node, listener, { ...opener, settings }).retain(role)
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

  /** Returns the last of `count` timestamps, or `undefined` if PD would have to wait for the disk. */
  tryTimestamps(count: number): Timestamp | undefined {
    return this.#runtime.pd.leader!()!.tryTimestamps(count)
  }

  /** Reaches the store at `ownerAddress` without a socket. Calls fail with UNAVAILABLE when the node starts to close. */
  get rpc(): Rpc {
    if (this.#rpc === undefined) {
      const servers = new InProcessServers()
      const server = servers.serve(ownerAddress, clientMethods(this.#runtime, this.store, { isInProcess: true }))
      this.#runtime.closing.addEventListener('abort', () => server.close())
      this.#rpc = inProcessRpc({ clock: this.store.clock }, servers)
    }
    return this.#rpc
  }

  retain(role: OpenerRole): this {
    this.#referenceCount++
    if (role === 'reader') this.#readerCount++
    return this
  }

  async release(role: OpenerRole): Promise<void> {
    this.#referenceCount--
    if (role === 'reader') this.#readerCount--
    if (checksInvariants) {
      assert(this.#readerCount >= 0, 'a reader must release a node only once')
      assert(this.#readerCount <= this.#referenceCount, 'a writer or a tool must release a node only once')
    }

    if (this.#referenceCount === (this.greeting.yieldsToWriters ? 0 : this.#readerCount)) await this.#stepDown()
  }

  async #stepDown(): Promise<void> {
    try {
      await this.#close()
    } finally {
      const listeners = [...this.closeListeners]
      this.closeListeners.clear()
      for (const notify of listeners) notify()
    }
  }

  #onFailed(error: Error): void {
    if (this.isClosed) return
    this.failure = error
    process.emitWarning(`the database's node has stopped: ${errorMessage(error)}`, { code: 'KV_NODE_FAILED' })
    void this.#abandon()
  }

  /** Steps down without a caller to report an error to. The next owner recovers the files, or reports why it cannot. */
  #abandon(): Promise<void> {
    return this.#stepDown().catch(() => {})
  }

  #close(): Promise<void> {
    this.#listener?.suspend()
    return this.#runtime.close()
  }

  /** The gRPC server starts with the first connection, which most databases never get. */
  #accept(socket: Socket): void {
    this.#server ??= this.#node.serveSockets()
    this.#server.then(
      (server) => server.accept(socket),
      () => socket.destroy(),
    )
  }
}

/** An embedded database has no log, but the author of a module or a part has to learn of its failures. */
function warningLogger(): Logger {
  const error: Logger['error'] = (message, fields) =>
    process.emitWarning(message, { code: 'KV_NODE_ERROR', ...(fields && { detail: inspect(fields) }) })
  return { ...silentLogger(), error }
}

function pdUnixMs({ pd }: NodeRuntime): number {
  return pd.leader!()!.unixMs()
}
