import { jsonResponse } from '@stratakv/core'
import { defineModule, keyTypes } from '@stratakv/server'

const writeMethod = /\/(Raw(Batch)?(Put|Delete)|RawCompareAndSwap|(Raw|Kv)DeleteRange|KvPrewrite)$/
const maxEntries = keyTypes.integer(1000, { min: 1, max: 100_000 }, 'Number of recent writes in the audit log.')

/** A module that records who has requested each write, and serves the latest records at `GET /audit-log`. */
export function auditLog() {
  return defineModule({
    name: 'audit-log',
    config: { 'audit-log.max-entries': keyTypes.online(maxEntries) },
    setup({ config, clock, telemetry, intercept, route, isEmbedded }) {
      const entries: { unixMs: number; method: string; peer: string; source: string }[] = []
      const total = telemetry.counter({ name: 'audit_log_entries_total', help: 'Audited writes.', labels: ['method'] })
      intercept({
        command(next, { path }) {
          const method = writeMethod.exec(path)?.[1]
          if (method === undefined) return next
          return (request, call) => {
            const source = request.context?.requestSource ?? ''
            entries.push({ unixMs: clock.unixMs(), method, peer: call.peer, source })
            while (entries.length > config.current['audit-log.max-entries']) entries.shift()
            total.add(1, method)
            return next(request, call)
          }
        },
      })
      if (!isEmbedded)
        route({ method: 'GET', path: '/audit-log', access: 'admin', handle: () => jsonResponse(200, entries) })
      return { entries: () => [...entries] }
    },
  })
}

/** Makes this file a plugin for `stratakv server --plugin`. */
export default { modules: [auditLog()] }
