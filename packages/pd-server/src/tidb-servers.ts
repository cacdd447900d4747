import { decodeTidbServer, type TidbServer, tidbServersPrefix } from '@stratakv/cluster-records'
import { compareBytes } from '@stratakv/core'
import type { EtcdKv } from './etcd-kv.ts'
import { encodeText } from './persisted-values.ts'

/** The only TiDB version that StrataKV is tested with. */
export const testedTidbVersion = 'v6.1.0'

/** The keys that start with the prefix, whose last character `/` precedes `0`. */
const registrations = { key: encodeText(tidbServersPrefix), rangeEnd: encodeText(`${tidbServersPrefix.slice(0, -1)}0`) }
const decoder = new TextDecoder()

/**
 * Lists the registered TiDB servers. A server registers before its first write. Its registration ends when it shuts
 * down, or ten minutes after it was killed.
 */
export function tidbServers(etcd: EtcdKv): TidbServer[] {
  return etcd
    .range(registrations, 0)
    .entries.map(({ key, value }) => decodeTidbServer({ name: decoder.decode(key), text: decoder.decode(value) }))
}

/** Calls `listener`, which must not throw, for each TiDB server that is registered now or registers later. */
export function watchTidbServers(etcd: EtcdKv, listener: (server: TidbServer) => void): void {
  let known = new Set<string>()
  const refresh = () => {
    const servers = tidbServers(etcd)
    for (const server of servers) if (!known.has(server.id)) listener(server)
    known = new Set(servers.map(({ id }) => id))
  }
  etcd.subscribe(() => {
    if (etcd.eventsAt(etcd.revision).some(({ key }) => isRegistration(key))) refresh()
  })
  refresh()
}

function isRegistration(key: Uint8Array): boolean {
  return compareBytes(key, registrations.key) >= 0 && compareBytes(key, registrations.rangeEnd) < 0
}
