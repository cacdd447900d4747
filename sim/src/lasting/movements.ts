import type { SimulatedCluster } from '../world/simulated-cluster.ts'

/** Counts for the average region. */
export interface Movements {
  readonly transfers: number
  readonly snapshots: number
}

export const noMovements: Movements = { transfers: 0, snapshots: 0 }

/** Counts from now on. The returned function describes the first count that is above its bound. */
export function watchMovements({
  raftChecker,
  transports,
  pd,
}: SimulatedCluster): (max: Movements) => string | undefined {
  const read = () => ({ transfers: raftChecker.transferCount, snapshots: transports.snapshotCount })
  const before = read()
  const regionCount = pd.regions.count
  return (max) => {
    for (const name of ['transfers', 'snapshots'] as const) {
      const [count, bound] = [read()[name] - before[name], max[name] * regionCount]
      if (count > bound) return `the number of ${name} is ${count}, above its bound of ${bound}`
    }
    return undefined
  }
}
