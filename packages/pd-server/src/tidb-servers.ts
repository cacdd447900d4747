import { compareBytes } from '@stratakv/core'
import { tidbServersPrefix } from '@stratakv/core/internal'
import type { EtcdKv } from './etcd-kv.ts'
import { encodeText } from './persisted-values.ts'

/** A TiDB server that has registered in etcd. */
export interface TidbServer {
  readonly id: string
  /** The address of its SQL port, or `unknown`. */
  readonly address: string
  /** Such as `v6.1.0`, or `unknown`. */
  readonly version: string
}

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
  return etcd.range(registrations, 0).entries.map(({ key, value }) => parseRegistration(key, value))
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

/** Any client may write these keys, so the value can be anything. */
function parseRegistration(key: Uint8Array, value: Uint8Array): TidbServer {
  const id = decoder.decode(key).slice(tidbServersPrefix.length)
  const { version, ip, listening_port: port } = parseObject(decoder.decode(value))
  return {
    id,
    address: typeof ip === 'string' && typeof port === 'number' ? `${ip}:${port}` : 'unknown',
    // TiDB reports the MySQL version that it imitates, followed by its own: `5.7.25-TiDB-v6.1.0`.
    version: typeof version === 'string' ? version.replace(/^.*?-TiDB-/, '') : 'unknown',
  }
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(text) ?? {}
  } catch {
    return {}
  }
}
