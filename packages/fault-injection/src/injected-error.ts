import {
  EpochNotMatchError,
  MaxTimestampNotSyncedError,
  NotLeaderError,
  RaftEntryTooLargeError,
  type Region,
  type RegionError,
  RegionNotFoundError,
  ServerIsBusyError,
  StaleCommandError,
  StoreDiskFullError,
  type StoreId,
} from '@stratakv/core'
import type { Context } from '@stratakv/proto/kvrpcpb'
import type { RegionFault } from './fault-rule.ts'

/** The node properties needed to fill in injected region errors. */
export interface FaultNodeInfo {
  readonly storeId: StoreId
  readonly raftEntryMaxBytes: number
  regionById(id: number): Region | undefined
}

/** The region error that a store would return for this fault, filled in from the request's context. */
export function createInjectedError(
  fault: RegionFault,
  context: Context | undefined,
  node: FaultNodeInfo,
): RegionError {
  const regionId = context?.regionId ?? 0
  switch (fault) {
    case 'NotLeader':
      // No leader hint is included, as during an election, so the client queries PD or retries.
      return new NotLeaderError(regionId, undefined)
    case 'EpochNotMatch': {
      const { confVer = 0, version = 0 } = context?.regionEpoch ?? {}
      const region = node.regionById(regionId)
      return new EpochNotMatchError(regionId, { confVer, version }, region === undefined ? [] : [region])
    }
    case 'ServerIsBusy':
      return new ServerIsBusyError('scheduler is busy')
    case 'RegionNotFound':
      return new RegionNotFoundError(regionId)
    case 'StaleCommand':
      return new StaleCommandError()
    case 'RaftEntryTooLarge':
      return new RaftEntryTooLargeError(regionId, node.raftEntryMaxBytes + 1, node.raftEntryMaxBytes)
    case 'MaxTimestampNotSynced':
      return new MaxTimestampNotSyncedError(regionId)
    case 'DiskFull':
      return new StoreDiskFullError([node.storeId], 'injected by a fault rule')
  }
}
