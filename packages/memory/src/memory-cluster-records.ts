import type { ClusterRecord, ClusterRecords } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** Creates in-memory {@link ClusterRecords}: a stand-in for the small key-value store in PD. */
export function createMemoryClusterRecords(): ClusterRecords {
  const records = new Map<string, ClusterRecord>()
  let revision = 0
  return {
    async read(prefix) {
      const found = [...records.values()].filter(({ name }) => name.startsWith(prefix))
      return found.sort((left, right) => (left.name < right.name ? -1 : 1))
    },
    async replace(name, expectedRevision, text) {
      checkArgument('name', name, is.string)
      checkArgument('text', text, is.optional(is.string))
      if ((records.get(name)?.revision ?? 0) !== expectedRevision) return false
      revision++
      if (text === undefined) records.delete(name)
      else records.set(name, { name, text, revision })
      return true
    },
  }
}
