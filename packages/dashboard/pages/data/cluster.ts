import type { ClusterStatus } from '../../src/cluster-status.ts'
import { usePolled } from './polled.ts'

/** Polls the cluster status from PD. */
export function useCluster() {
  return usePolled<ClusterStatus>('cluster')
}
