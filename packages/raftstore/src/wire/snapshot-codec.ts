import type { Region } from '@stratakv/core'
import { regionFromMessage, regionToMessage } from '@stratakv/proto'
import { RaftSnapshotData } from '@stratakv/proto/raft-serverpb'
import { commandDecodeError } from './command-decode-error.ts'

/** TiKV's snapshot version for file-based snapshots. StrataKV streams the data in its own chunk format. */
const snapshotVersion = 2

/** Encodes the `data` of a Raft snapshot: raft_serverpb.RaftSnapshotData, of which we use only the region. */
export function encodeSnapshotData(region: Region): Uint8Array {
  return RaftSnapshotData.encode(RaftSnapshotData.create({ region: regionToMessage(region), version: snapshotVersion }))
}

/** @throws RAFTSTORE_COMMAND_RECORD, DecodeError */
export function decodeSnapshotData(data: Uint8Array): Region {
  const { region } = RaftSnapshotData.decode(data)
  if (region === undefined || region.id === 0) throw commandDecodeError('the metadata of a Raft snapshot has no region')
  return regionFromMessage(region)
}
