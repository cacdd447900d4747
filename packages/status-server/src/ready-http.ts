import { fetchClusterProblems, pdLostRunbook } from '@stratakv/client/internal/pd-http'
import { StrataError, textResponse } from '@stratakv/core'
import type { ModuleContext, ModuleRoute } from '@stratakv/server'
import type { InternalStore } from '@stratakv/server/internal'

/** Probes usually time out after a few seconds, and should still get the reason. */
const pdTimeoutMs = 2000

/**
 * `GET /ready` responds with 200 if the store can serve requests, and otherwise with 503: if it is stopping or has
 * failed, if PD is unavailable, or if a critical problem in PD's report names it. The body has one line for each of these
 * reasons, and for each problem that does not affect readiness.
 */
export function readyRoute(
  { pdHttp, closing, clock }: Pick<ModuleContext, 'pdHttp' | 'closing' | 'clock'>,
  { raftStore, storeId }: Pick<InternalStore, 'raftStore' | 'storeId'>,
): ModuleRoute {
  async function findReasons(): Promise<string[]> {
    if (closing.aborted) return ['error: the node is shutting down']
    if (raftStore.failure !== undefined) return ['error: the store has stopped after a failure: see its log']

    const abort = new AbortController()
    const timer = clock.after(pdTimeoutMs, () => abort.abort())
    try {
      return ((await fetchClusterProblems(pdHttp, abort.signal))?.problems ?? []).map((problem) => {
        const isAffected = problem.severity === 'critical' && problem.store_ids.includes(storeId)
        const sentences = [problem.message, problem.advice?.text, `See ${problem.runbook}`].filter(Boolean)
        return `${isAffected ? 'error' : 'warning'}: ${sentences.join(' ')}`
      })
    } catch (error) {
      if (!(error instanceof StrataError) && !abort.signal.aborted) throw error
      return [`error: PD is unreachable or has no leader. If its members will not return, see ${pdLostRunbook}`]
    } finally {
      timer.cancel()
    }
  }

  return {
    method: 'GET',
    path: '/ready',
    access: 'scrapers',
    async handle() {
      const reasons = await findReasons()
      const isReady = !reasons.some((reason) => reason.startsWith('error'))
      return textResponse(isReady ? 200 : 503, `${[isReady ? 'ready' : 'not ready', ...reasons].join('\n')}\n`)
    },
  }
}
