import type { Clock, MethodBinding, Telemetry } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { clusterBindings } from './cluster-methods.ts'
import { etcdLeaseBindings } from './etcd-lease-methods.ts'
import { etcdBindings } from './etcd-methods.ts'
import { etcdWatchBinding } from './etcd-watch.ts'
import { externalTimestampBindings } from './external-timestamp-methods.ts'
import { gcBindings } from './gc-methods.ts'
import { regionHeartbeatBinding, reportBucketsBinding } from './heartbeat-streams.ts'
import { keyspaceBindings } from './keyspace-methods.ts'
import { metaStorageBindings } from './meta-storage-methods.ts'
import { operatorBindings } from './operator-methods.ts'
import { regionBindings } from './region-methods.ts'
import { type TsoStreamDeps, tsoBinding } from './tso-stream.ts'

export interface PdServicesDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
}

/**
 * All RPCs that clients, stores and tools call on PD, except the health check, which the server adds once per port. The
 * server must return UNIMPLEMENTED for other methods; clients then assume an older PD.
 *
 * Messages can be large: the server should accept at least 150 MiB, as PD does.
 */
export function pdServices(pd: EmbeddedPlacementDriver, deps: PdServicesDeps): MethodBinding[] {
  return pdBindings(pd, deps)
}

/** {@link pdServices} for a member of a multi-member PD, which passes its `leaseLapse`. */
export function pdBindings(pd: EmbeddedPlacementDriver, deps: TsoStreamDeps): MethodBinding[] {
  return [
    ...clusterBindings(pd),
    ...regionBindings(pd),
    ...operatorBindings(pd, deps.clock),
    ...gcBindings(pd),
    ...externalTimestampBindings(pd),
    tsoBinding(pd, deps),
    regionHeartbeatBinding(pd),
    reportBucketsBinding(pd),
    ...keyspaceBindings(pd),
    ...metaStorageBindings(pd),
    ...etcdBindings(pd),
    ...etcdLeaseBindings(pd),
    etcdWatchBinding(pd, deps.clock),
  ]
}
