import type { ClusterRecords } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { EtcdKv } from './etcd-kv.ts'
import type { EtcdOperation } from './etcd-transaction.ts'

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const emptyBytes = new Uint8Array(0)

/**
 * {@link ClusterRecords} backed by an in-process PD. These are the same records that `PdClient.records` reads through
 * the etcd API.
 */
export function etcdRecords(etcd: EtcdKv): ClusterRecords {
  return {
    async read(prefix) {
      const key = prefix === '' ? Uint8Array.of(0) : encoder.encode(prefix)
      const { entries } = etcd.range({ key, rangeEnd: Uint8Array.of(0) }, 0)
      const records = entries.map(({ key, value, modRevision }) => ({
        name: decoder.decode(key),
        text: decoder.decode(value),
        revision: modRevision,
      }))
      return records.filter(({ name }) => name.startsWith(prefix))
    },

    async replace(name, revision, text) {
      checkArgument('name', name, is.string)
      checkArgument('text', text, is.optional(is.string))
      const key = encoder.encode(name)
      const change: EtcdOperation =
        text === undefined
          ? { kind: 'delete', range: { key, rangeEnd: emptyBytes } }
          : { kind: 'put', key, value: encoder.encode(text) }
      const { succeeded } = await etcd.transact({
        comparisons: [{ key, result: 'equal', target: { field: 'modRevision', value: revision } }],
        success: [change],
        failure: [],
      })
      return succeeded
    },
  }
}
