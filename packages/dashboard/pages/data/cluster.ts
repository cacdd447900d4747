import type { ClusterStatus } from '@stratakv/client/internal/cluster-status'
import { usePolled } from './polled.ts'

/** Polls the cluster status from PD. */
export function useCluster() {
  return usePolled<ClusterStatus>('cluster')
}
