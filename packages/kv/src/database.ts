import { InvalidArgumentError, systemClock } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type Codec, codecCheck, jsonCodec } from './codec.ts'
import { type Backend, Connection } from './connection.ts'
import { ExpirySweeper } from './expiry.ts'
import { Layout } from './layout.ts'
import { type LocationOptions, openLocation } from './location.ts'
import { Subspace } from './subspace.ts'

export interface OpenOptions<Value = unknown> extends LocationOptions {
  /** Converts values to bytes. Default: {@link jsonCodec}. */
  readonly codec?: Codec<Value> | undefined
  /**
   * How often this process deletes expired keys, in milliseconds. Reads never return them in any case. With `Infinity`
   * it leaves that to other processes. Default: 1000.
   */
  readonly sweepIntervalMs?: number | undefined
  /** Called when deleting expired keys starts to fail. It is retried regardless. Default: `process.emitWarning`. */
  readonly onSweepError?: ((error: Error) => void) | undefined
}

const locationCheck = is.anyOf(
  is.satisfying(
    "a directory, ':memory:', a tikv:// URL, a StorageNode or a TikvClient",
    (location) => typeof location === 'string' && location !== '',
  ),
  is.implementing('Backend', 'txn', 'snapshot', 'changes'),
)
const optionsCheck = is.options<OpenOptions>({
  config: is.record,
  client: is.record,
  codec: codecCheck,
  sweepIntervalMs: is.number(1),
  onSweepError: is.function,
})

/** An open database: the subspace of all keys. Share one per process. It keeps the process alive until it is closed. */
export class Database<Value = unknown> extends Subspace<Value> implements AsyncDisposable {
  readonly #release: () => Promise<void>
  #closing: Promise<void> | undefined

  /** @internal */
  constructor(connection: Connection, codec: Codec<Value>, release: () => Promise<void>) {
    super(connection, new Layout(Buffer.alloc(0), codec, undefined))
    this.#release = release
  }

  /**
   * Ends all watches, waits up to 5 seconds for the writes and transactions in flight, and releases the directory or the
   * connections. Later calls fail with ClosedError, and so may reads that are in flight. Idempotent.
   */
  async close(): Promise<void> {
    this.#closing ??= this.#release()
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
 * - a directory, which is created if necessary, and which only one process can have open;
 * - `':memory:'`, for data that is lost on close;
 * - `'tikv://pd1:2379,pd2:2379'`, the PD addresses of a cluster with API V1 or V2. With V2, `/name` at the end selects a
 *   keyspace other than `DEFAULT`;
 * - a `StorageNode` or a `TikvClient`, which stays open when the database is closed.
 *
 * @throws InvalidArgumentError, ServerNotInstalledError, and the errors of `StorageNode.open` (such as
 * DataDirectoryInUseError) or of `connect` (such as PdUnavailableError)
 */
export async function open<Value = unknown>(
  location: string | Backend,
  options: OpenOptions<Value> = {},
): Promise<Database<Value>> {
  checkArgument('location', location, locationCheck)
  checkArgument('options', options, optionsCheck)
  const { codec = jsonCodec as Codec<Value>, sweepIntervalMs = 1000, onSweepError: onError = warn } = options
  if (typeof location !== 'string' && (options.config !== undefined || options.client !== undefined)) {
    throw new InvalidArgumentError(
      'options',
      'must not have config or client for a node or client that is already open',
    )
  }
  const owned = typeof location === 'string' ? await openLocation(location, options) : undefined
  const client = owned ?? (location as Backend)
  const clock = systemClock()
  const connection = new Connection(client, clock)
  const sweeper = Number.isFinite(sweepIntervalMs)
    ? new ExpirySweeper({ client, clock, onError }, sweepIntervalMs)
    : undefined
  return new Database(connection, codec, async () => {
    try {
      await Promise.all([connection.close(), sweeper?.close()])
    } finally {
      await owned?.close()
    }
  })
}

function warn(error: Error): void {
  process.emitWarning(`cannot delete expired keys, and will retry: ${error.message}`, { code: 'KV_SWEEP_FAILED' })
}
