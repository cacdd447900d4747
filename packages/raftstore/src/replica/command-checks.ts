import { columnFamilies, type Modify, type Region, type RegionId } from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import { checkCommandEpoch } from '../apply/apply-entry.ts'
import { changePeers } from '../apply/change-peers.ts'
import { splitError, splitRegion } from '../apply/split-region.ts'
import type { RegionCommand } from '../command/region-command.ts'
import { invalidWriteError } from '../errors.ts'
import { decodeCommand, encodeCommand } from '../wire/command-codec.ts'

export interface CommandLimits {
  /** `raftstore.raft-entry-max-size`. */
  readonly maxEntryBytes: number
  /** True when this store has a replica or a tombstone of the region. */
  readonly isKnownRegion: (id: RegionId) => boolean
}

/**
 * Validates a command before it is proposed. A committed entry that cannot be applied would crash every replica, and
 * would do so again after each restart. Only writes, conf changes and splits are validated, because they carry external
 * input. `MergeDriver` builds merge commands from the store's own replicas.
 * @throws RAFTSTORE_INVALID_WRITE, EpochNotMatchError, RAFTSTORE_PEER_CHANGE, RAFTSTORE_SPLIT
 */
export function checkCommand(region: Region, command: RegionCommand, limits: CommandLimits): void {
  const { body } = command
  if (body.type === 'write') for (const change of body.changes) checkChange(region, change)
  if (body.type !== 'change-peers' && body.type !== 'split') return
  const rejection = checkCommandEpoch(region, command)
  if (rejection !== undefined) throw rejection
  if (body.type === 'change-peers') {
    changePeers(region, body.changes)
    return
  }
  for (const { id } of splitRegion(region, body.requests, body.rightDerive).created) {
    if (limits.isKnownRegion(id)) throw splitError(region, `region ${id} exists already; check PD's id allocator`)
  }
  const { length } = encodeCommand(command)
  if (length > limits.maxEntryBytes) {
    throw splitError(
      region,
      `the split command (${length} bytes) exceeds raftstore.raft-entry-max-size; use fewer split keys`,
    )
  }
}

function checkChange({ id }: Region, change: Modify): void {
  const { type, cf } = change
  if (!columnFamilies.includes(cf)) throw invalidWriteError(id, `unknown column family ${String(cf)}`)
  let isValid: boolean
  if (type === 'put') isValid = isBytes(change.key) && isBytes(change.value)
  else if (type === 'delete') isValid = isBytes(change.key)
  else if (type === 'delete-range') isValid = isBytes(change.start) && isBytes(change.end)
  else throw invalidWriteError(id, `unknown type of change ${String(type)}`)
  if (!isValid) throw invalidWriteError(id, `the keys and values of a ${type} must be Uint8Arrays`)
}

/** Unlike `instanceof`, this also accepts arrays from another realm, such as a test runner's sandbox. */
function isBytes(value: Uint8Array): boolean {
  return ArrayBuffer.isView(value) && value.BYTES_PER_ELEMENT === 1
}

/**
 * True if `entries` consists of a single RollbackMerge, the only command that followers may forward to their leader.
 * Other commands must not be forwarded, because a forwarded command bypasses {@link checkCommand}.
 */
export function isForwardable(entries: readonly Entry[]): boolean {
  const [entry] = entries
  if (entries.length !== 1 || entry?.type !== 'normal') return false
  try {
    return decodeCommand(entry.data).body.type === 'rollback-merge'
  } catch {
    return false
  }
}
