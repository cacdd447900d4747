import { chain, type EngineReader, equalBytes, type KeyChange, type Kv, type KvContext } from '@stratakv/core'
import type { WriteCommand } from './command.ts'
import { changesBytes } from './command-admission.ts'
import type { RawCompareAndSwapResponse } from './raw-request.ts'

/** Input of a compare-and-swap. `change` is in its stored form, `previousValue` is the client's. */
export interface CompareAndSwapInput {
  readonly kv: KvContext
  readonly change: KeyChange
  readonly previousValue: Uint8Array | undefined
  /** See `WriteResult.writer`. */
  readonly writer: Pick<Kv, 'write'>
  /** See `rawRecords`. */
  records(source: EngineReader): EngineReader
  /** Converts a stored value to the client's; `undefined` when it has expired. */
  decode(stored: Uint8Array): Uint8Array | undefined
}

/** Applies `change` if the current value equals `previousValue`. The latch excludes other atomic writes in between. */
export function compareAndSwapCommand(input: CompareAndSwapInput): WriteCommand<RawCompareAndSwapResponse> {
  const { kv, change, writer } = input
  const { cf, key } = change
  return {
    name: 'raw_compare_and_swap',
    kv,
    latchKeys: [key],
    writeBytes: changesBytes([change]),
    purpose: 'normal',
    isHighPriority: false,
    process: (snapshot) =>
      chain(input.records(snapshot).get(cf, key), (stored) => {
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

/** Raw puts and deletes that must not take place between the read and the write of a compare-and-swap. */
export function atomicStoreCommand(
  kv: KvContext,
  changes: readonly KeyChange[],
  writer: Pick<Kv, 'write'>,
): WriteCommand<void> {
  return {
    name: 'raw_atomic_store',
    kv,
    latchKeys: changes.map((change) => change.key),
    writeBytes: changesBytes(changes),
    purpose: 'normal',
    isHighPriority: false,
    process: () => ({ changes, response: undefined, writer }),
  }
}
