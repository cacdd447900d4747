import type { MethodKind } from '@stratakv/core'

export interface TiflashMethod {
  readonly path: string
  readonly kind: MethodKind
}

/**
 * Methods of TiKV's service whose messages are not defined in this package. They belong to TiFlash (MPP execution,
 * disaggregated storage), and TiKV itself also responds to them with UNIMPLEMENTED. They are listed here for the
 * compatibility table in docs/compat.md.
 */
export const tiflashMethods: readonly TiflashMethod[] = [
  { path: '/tikvpb.Tikv/DispatchMPPTask', kind: 'unary' },
  { path: '/tikvpb.Tikv/CancelMPPTask', kind: 'unary' },
  { path: '/tikvpb.Tikv/EstablishMPPConnection', kind: 'server-stream' },
  { path: '/tikvpb.Tikv/IsAlive', kind: 'unary' },
  { path: '/tikvpb.Tikv/ReportMPPTaskStatus', kind: 'unary' },
  { path: '/tikvpb.Tikv/tryAddLock', kind: 'unary' },
  { path: '/tikvpb.Tikv/tryMarkDelete', kind: 'unary' },
  { path: '/tikvpb.Tikv/EstablishDisaggTask', kind: 'unary' },
  { path: '/tikvpb.Tikv/CancelDisaggTask', kind: 'unary' },
  { path: '/tikvpb.Tikv/FetchDisaggPages', kind: 'server-stream' },
  { path: '/tikvpb.Tikv/GetDisaggConfig', kind: 'unary' },
]
