import type { LogIndex, RegionId, RegionObserver, Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/** Stops its store on an impossible event sequence, such as a duplicate write or an end without a beginning. */
export function strictObserver(): RegionObserver {
  const led = new Map<RegionId, Term>()
  const leaving = new Set<RegionId>()
  const written = new Map<RegionId, LogIndex>()
  return {
    onBecomeLeader({ id }, term) {
      assert(!led.has(id), 'leadership began for a region that was already led')
      led.set(id, term)
    },
    onLoseLeadership({ id }) {
      assert(led.delete(id), 'leadership ended for a region that was not led')
      leaving.delete(id)
    },
    beforeHandover({ id }) {
      assert(led.has(id) && !leaving.has(id), 'a handover began twice, or for a region that is not led')
      leaving.add(id)
    },
    onHandoverAborted({ id }) {
      assert(led.has(id) && leaving.delete(id), 'a handover ended that had not begun')
    },
    onWrite({ id }, { index }) {
      assert(index > (written.get(id) ?? 0), 'writes were reported out of log order')
      written.set(id, index)
    },
  }
}
