import { chain, type EngineReader, equalBytes, type KeyChange, type Kv, type KvContext } from '@stratakv/core'
import type { WriteCommand } from './command.ts'
import { writeSizeBytes } from './command-admission.ts'
import type { RawReader } from './raw-reader.ts'
import type { RawCompareAndSwapResponse } from './raw-request.ts'

/** Input of a compare-and-swap. `change` is encoded for storage; `previousValue` is a user value. */
export interface CompareAndSwapInput {
  readonly kv: KvContext
  /** The key of `change`, as the client sent it. */
  readonly firstKey: Uint8Array
  readonly change: KeyChange
  readonly previousValue: Uint8Array | undefined
  /** Writes the change: see `WriteResult.writer`. */
  readonly writer: Pick<Kv, 'write'>
  /** Wraps a snapshot in a raw key reader: see `createRawReader`. */
  createReader(source: EngineReader): RawReader
  /** Decodes a stored value into the user value; `undefined` if it has expired. */
  decode(stored: Uint8Array): Uint8Array | undefined
}

/**
 * Applies `change` if the current value equals `previousValue`. The key's latch keeps other compare-and-swaps and
 * `forCas` writes from running between the read and the write.
 */
export function compareAndSwapCommand(input: CompareAndSwapInput): WriteCommand<RawCompareAndSwapResponse> {
  const { kv, change, writer } = input
  const { cf, key } = change
  return {
    name: 'raw_compare_and_swap',
    kv,
    latchKeys: [key],
    firstKey: input.firstKey,
    writeBytes: writeSizeBytes([change]),
    purpose: 'normal',
    isHighPriority: false,
    process: (snapshot) =>
      chain(input.createReader(snapshot).get(cf, key), (stored) => {
        const previousValue = stored === undefined ? undefined : input.decode(stored)
        const succeeded =
          previousValue === undefined || input.previousValue === undefined
            ? previousValue === input.previousValue
            : equalBytes(previousValue, input.previousValue)
        const response = { succeeded, previousValue }
        return { changes: succeeded ? [change] : [], response, writer }
      }),
  }
}

/** Writes raw puts and deletes under latches, so that they are serialized with compare-and-swap operations. */
export function atomicStoreCommand(
  kv: KvContext,
  firstKey: Uint8Array | undefined,
  changes: readonly KeyChange[],
  writer: Pick<Kv, 'write'>,
): WriteCommand<void> {
  return {
    name: 'raw_atomic_store',
    kv,
    latchKeys: changes.map((change) => change.key),
    firstKey,
    writeBytes: writeSizeBytes(changes),
    purpose: 'normal',
    isHighPriority: false,
    process: () => ({ changes, response: undefined, writer }),
  }
}
