import { fileURLToPath } from 'node:url'
import { originOf, withOrigin } from '@stratakv/client/internal'
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument, copyOptions, errorMessage, inBackground, is } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import { type Codec, codecCheck, jsonCodec } from './codec.ts'
import { type Backend, Connection } from './connection.ts'
import { errorReporter } from './error-reporter.ts'
import { ExpirySweeper } from './expiry.ts'
import { Layout } from './layout.ts'
import { type OpenOptions, openLocation, rejectNodeOptions } from './location.ts'
import { Subspace } from './subspace.ts'

const locationCheck = is.anyOf(
  is.satisfying(
    "a directory, ':memory:', a tikv:// URL, a StorageNode or a TikvClient",
    (location) => typeof location === 'string' && location !== '',
  ),
  is.implementing('Backend', 'txn', 'snapshot', 'changes', 'import'),
)
const optionsCheck = is.options<OpenOptions>({
  config: is.record,
  modules: is.array,
  parts: is.record,
  client: is.record,
  readOnly: is.boolean,
  codec: codecCheck,
  sweepIntervalMs: is.number(1),
  onSweepError: is.function,
})

/**
 * An open database: the subspace of all keys. It keeps the process alive only while a call is in flight or a watch is
 * waiting, so a script ends without `close`, after its writes.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 *
 * const db = await open<string>('./data')
 * await db.set(['city'], 'Ulm')
 * await db.close()
 *
 * await using reopened = await open<string>('./data') // closed at the end of the scope
 * assert.equal(await reopened.get(['city']), 'Ulm')
 * ```
 */
export class Database<Value = unknown> extends Subspace<Value> implements AsyncDisposable {
  readonly #release: () => Promise<void>
  #closing: Promise<void> | undefined

  /** @internal */
  constructor(connection: Connection, codec: Codec<Value>, release: () => Promise<void>) {
    super(connection, new Layout(Buffer.alloc(0), codec, undefined))
    this.#release = release
  }

  /**
   * Ends all watches and consumers, waits for the writes that were called before it, and releases the directory or the
   * connections. Other handles of the same directory stay open. Later calls fail with ClosedError, and so may reads that
   * are in flight. Idempotent.
   *
   * An import or the function of a transaction that runs for another 5 seconds fails with ClosedError, and all remaining
   * writes do if none has succeeded for 45 seconds.
   */
  async close(): Promise<void> {
    this.#closing ??= this.#release().finally(clock.keepAlive())
    await this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/**
 * Opens a database.
 *
 * @param location one of:
 * - a directory as a path or a `file:` URL, which is created if necessary. Any number of processes and threads can open it;
 * - `':memory:'`, for data that is lost on close;
 * - `'tikv://pd1:2379,pd2:2379'`, the PD addresses of a cluster with API V1 or V2. With V2, `/name` at the end selects a
 *   keyspace other than `DEFAULT`;
 * - a `StorageNode` or a `TikvClient`, which stays open when the database is closed.
 *
 * @throws InvalidArgumentError, ServerNotInstalledError, and the errors of `StorageNode.open` (such as
 * ConfigValueError and DataDirectoryError) or of `connect` (such as PdUnavailableError)
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 *
 * await using db = await open('./data') // or ':memory:', or 'tikv://pd1:2379,pd2:2379'
 * await db.set(['users', 42], { name: 'Ada' })
 * assert.deepEqual(await db.get(['users', 42]), { name: 'Ada' })
 * ```
 */
export async function open<Value = unknown>(
  location: string | URL | Backend,
  options: OpenOptions<Value> = {},
): Promise<Database<Value>> {
  if (location instanceof URL)
    return open(location.protocol === 'file:' ? fileURLToPath(location) : location.href, options)
  checkArgument('location', location, locationCheck)
  checkArgument('options', options, optionsCheck)
  if (typeof location !== 'string' && (options.config !== undefined || options.client !== undefined)) {
    throw new InvalidArgumentError(
      'options',
      'must not have config or client for a node or client that is already open',
    )
  }
  if (typeof location !== 'string') rejectNodeOptions(options, 'a node or client that is already open')
  if (options.readOnly && (options.onSweepError !== undefined || Number.isFinite(options.sweepIntervalMs))) {
    throw new InvalidArgumentError(
      'options',
      'must not have sweepIntervalMs or onSweepError with readOnly, which deletes no expired keys',
    )
  }

  // The database outlives the request in which an application may happen to open it.
  const copied = copyOpenOptions(options)
  return await inBackground(() => openDatabase(location, copied))
}

/** Returns the options as they are now, with `onSweepError` bound to the caller's context. */
export function copyOpenOptions<Options extends Omit<OpenOptions, 'codec'>>(options: Options): Options {
  const { config, client, modules, parts, onSweepError } = options
  return {
    ...options,
    config: copyOptions(config),
    client: copyOptions(client),
    modules: modules && [...modules],
    parts: parts && { ...parts },
    onSweepError: typeof onSweepError === 'function' ? errorReporter(onSweepError, warn) : onSweepError,
  }
}

async function openDatabase<Value>(location: string | Backend, options: OpenOptions<Value>): Promise<Database<Value>> {
  const { codec = jsonCodec as Codec<Value>, sweepIntervalMs = 1000, onSweepError: onError = warn } = options
  const owned =
    typeof location === 'string' ? await openLocation(location, options).finally(clock.keepAlive()) : undefined
  const client = owned ?? (location as Backend)
  const { embedded } = owned ?? {}
  const connection = new Connection(client, { isReadOnly: options.readOnly ?? false, embedded })
  const sweeps = !options.readOnly && Number.isFinite(sweepIntervalMs)
  const sweeper = sweeps ? new ExpirySweeper({ client, clock, embedded, onError }, sweepIntervalMs) : undefined
  // Without a handler, the warning of the fault itself is enough.
  if (sweeper && options.onSweepError) embedded?.faultListeners.add((error) => sweeper.report(error))
  const release = async () => {
    try {
      await Promise.all([connection.close(), sweeper?.close()])
    } finally {
      await owned?.close()
    }
  }
  return withOrigin(new Database(connection, codec, release), () => {
    connection.checkOpen()
    const origin = embedded === undefined ? originOf(client) : { cluster: { embedded } }
    return origin && { ...origin, isReadOnly: options.readOnly }
  })
}

function warn(error: Error): void {
  process.emitWarning(`cannot delete expired keys, and will retry: ${errorMessage(error)}`, { code: 'KV_SWEEP_FAILED' })
}
