import type { ClusterRecord, ClusterRecords, MethodDefinition } from '@stratakv/core'
import { etcdKvMethods } from '@stratakv/proto'
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from '@stratakv/proto/etcdserverpb'

/** Calls a method on the PD leader, with retries. */
export type CallLeader = <Req, Res>(method: MethodDefinition<Req, Res>, request: Req) => Promise<Res>

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** {@link ClusterRecords} stored in PD's etcd, or in the etcd subset that StrataKV's PD implements. */
export function createPdRecords(call: CallLeader): ClusterRecords {
  return {
    async read(prefix) {
      const { kvs } = await call(etcdKvMethods.range, RangeRequest.create(prefixRange(prefix)))
      return kvs.map(
        ({ key, value, modRevision }): ClusterRecord => ({
          name: decoder.decode(key),
          text: decoder.decode(value),
          revision: modRevision,
        }),
      )
    },

    async replace(name, revision, text) {
      const key = encoder.encode(name)
      const isUnchanged = Compare.create({
        key,
        result: Compare_CompareResult.EQUAL,
        target: Compare_CompareTarget.MOD,
        targetUnion: { case: 'modRevision', value: revision },
      })
      const { succeeded } = await call(
        etcdKvMethods.txn,
        TxnRequest.create({ compare: [isUnchanged], success: [putOrDeleteOp(key, text)] }),
      )
      return succeeded
    },
  }
}

function putOrDeleteOp(key: Uint8Array, text: string | undefined): RequestOp {
  if (text === undefined) {
    return { request: { case: 'requestDeleteRange', value: { key, rangeEnd: encoder.encode(''), prevKv: false } } }
  }
  const put = { key, value: encoder.encode(text), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }
  return { request: { case: 'requestPut', value: put } }
}

/** Returns the etcd range of all keys with `prefix`. */
function prefixRange(prefix: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  // etcd does not allow an empty key. A range whose `key` and `rangeEnd` are both a single zero byte means "all keys".
  if (prefix === '') return { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }
  const key = encoder.encode(prefix)
  const rangeEnd = new Uint8Array(key)
  // UTF-8 never contains the byte 255, so the last byte can be incremented.
  rangeEnd[rangeEnd.length - 1]!++
  return { key, rangeEnd }
}
