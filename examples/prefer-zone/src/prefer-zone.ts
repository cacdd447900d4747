import {
  createTransferPlan,
  labelValue,
  leaderTargets,
  type Scheduler,
  type StoreView,
  sampleRegions,
} from '@stratakv/pd-scheduler'

/** A PD scheduler that transfers leaders to stores with the label `zone = <zone>`, wherever one has a replica. */
export function preferZone(zone: string): Scheduler {
  const isOutside = (store: StoreView) => labelValue(store.labels, 'zone') !== zone
  return {
    name: 'prefer-zone',
    kind: 'leader',
    // Without this, balance-leader would move the leaders back.
    avoidsLeadersOn: isOutside,
    *plan(view, { random }) {
      for (const store of view.stores.filter(isOutside)) {
        for (const state of sampleRegions(view.regions.leadersOn(store.id), view, random)) {
          const target = leaderTargets(view, state).find((each) => !isOutside(each))
          if (target !== undefined) yield createTransferPlan(state, target.id, 'prefer-zone')
        }
      }
    },
  }
}
