import type { Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { Bytes } from '../bytes.ts'
import { throwIfServerError } from '../raw-responses.ts'
import { txnCommands } from './commands.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

/** One MVCC write record of a key. */
export interface KeyVersion {
  /** The operation of an MVCC record or lock. `lock` means that the key was locked without changing its value. */
  readonly kind: 'put' | 'delete' | 'lock' | 'rollback'
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
  /** Set only for `put`. */
  readonly value?: Uint8Array
}

/** The MVCC records of a transactional key, including those that are no longer visible to any read. */
export interface KeyVersions {
  /** The lock of a transaction that is still running or whose client has crashed. */
  readonly lock?: { readonly kind: KeyVersion['kind']; readonly startTs: Timestamp; readonly primary: Uint8Array }
  /** Newest first. GC removes old versions. */
  readonly versions: readonly KeyVersion[]
}

const versionsKind = { name: 'txn_versions', isWrite: false }

/** See `TikvClient.versions`. */
export function readVersions(env: TxnEnv, key: Bytes, { signal }: TxnCallOptions): Promise<KeyVersions> {
  const keyBytes = env.bytes.callSlab.copyArgument('key', key)
  return env.call(versionsKind, signal, async (scope) => {
    const request = kvrpcpb.MvccGetByKeyRequest.create({ key: keyBytes })
    const response = await env.regions.callKey(scope, txnCommands.mvccGetByKey, encodeBytes(keyBytes), request)
    throwIfServerError(versionsKind, response)
    const { lock, writes, values } = response.info ?? kvrpcpb.MvccInfo.create()
    // Long values are stored separately from their write records.
    const longValues = new Map(values.map(({ startTs, value }) => [startTs, value]))
    return {
      ...(lock && {
        lock: { kind: kindOf(lock.type), startTs: lock.startTs, primary: env.bytes.toOwned(lock.primary) },
      }),
      versions: writes.map(({ type, startTs, commitTs, shortValue }) => {
        const version = { kind: kindOf(type), startTs, commitTs }
        if (version.kind !== 'put') return version
        const value = shortValue.length > 0 ? shortValue : (longValues.get(startTs) ?? shortValue)
        return { ...version, value: env.bytes.toOwned(value) }
      }),
    }
  })
}

function kindOf(op: kvrpcpb.Op): KeyVersion['kind'] {
  if (op === kvrpcpb.Op.Put) return 'put'
  if (op === kvrpcpb.Op.Del) return 'delete'
  return op === kvrpcpb.Op.Rollback ? 'rollback' : 'lock'
}
