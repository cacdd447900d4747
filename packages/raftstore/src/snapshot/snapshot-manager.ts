import type { Checksum, Clock, LogIndex, Region, RegionId } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { Snapshot } from '@stratakv/raft'
import { snapshotRejectedError } from '../errors.ts'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaReady } from '../replica/replica-options.ts'
import { decodeSnapshotData } from '../wire/snapshot-codec.ts'
import type { AcceptedSnapshots } from './accepted-snapshots.ts'
import { type ApplySnapshotDeps, applySnapshot, type IncomingSnapshot, type ReplacedRegion } from './apply-snapshot.ts'
import { OutgoingSnapshots } from './outgoing-snapshots.ts'
import type { SnapshotAdmission } from './snapshot-admission.ts'
import type { SnapshotKey } from './snapshot-file-store.ts'
import { snapshotChunks } from './snapshot-source.ts'
import type { SnapshotsInFlight } from './snapshots-in-flight.ts'

/** The local replicas that overlap the key range of an incoming snapshot. */
export interface SnapshotOverlaps {
  /** Overlapping replicas that the snapshot cannot replace. It is rejected while any exist. */
  readonly blockers: readonly Replica[]
  /** Replicas of regions that were merged on other stores. They are removed when the snapshot is applied. */
  readonly replaced: readonly Replica[]
}

export interface SnapshotManagerDeps extends ApplySnapshotDeps {
  readonly clock: Clock
  readonly checksum: Checksum
  readonly transport: PeerTransport
  readonly admission: SnapshotAdmission
  readonly snapshotsInFlight: SnapshotsInFlight
  /** Called when a snapshot has replaced a replica's earlier data, which has left tombstones in this range. */
  readonly onReplaced: (region: Region) => void
  readonly findOverlaps: (region: Region) => SnapshotOverlaps
  /**
   * See `ReplicaTable.predatesRemovedSource`. If it returns true, the snapshot is discarded and the leader sends a
   * newer one.
   */
  readonly predatesRemovedSource: (region: Region) => boolean
  readonly onFailed: (error: Error) => void
}

export interface ApplySnapshotTask {
  readonly replaced: readonly ReplacedRegion[]
  readonly waitForWrites: () => Promise<void>
  readonly onApplied: () => void
  /**
   * Called instead of `onApplied` if the snapshot file was corrupt. `stored` is the region metadata and Raft state that
   * were already persisted for the snapshot.
   */
  readonly onCorrupted: (stored: IncomingSnapshot) => void
}

export interface SnapshotManagerOptions {
  readonly chunkBytes: number
}

/**
 * Sends and receives Raft snapshots. A snapshot initializes a new replica, or catches up a replica that needs log
 * entries which the leader has already compacted.
 *
 * The leader's store streams the region from an engine snapshot in chunks, which the receiver writes to a file. When
 * the file is durable, Raft accepts the snapshot and {@link applySnapshot} replaces the replica's data. Later entries
 * are replicated through the log.
 */
export class SnapshotManager {
  readonly #deps: SnapshotManagerDeps
  readonly #chunkBytes: number
  readonly #outgoing: OutgoingSnapshots
  readonly #inFlight: SnapshotsInFlight
  readonly #accepted: AcceptedSnapshots
  #applying: Promise<void> = Promise.resolve()

  constructor(deps: SnapshotManagerDeps, { chunkBytes }: SnapshotManagerOptions) {
    this.#deps = deps
    this.#chunkBytes = chunkBytes
    this.#outgoing = new OutgoingSnapshots(deps)
    this.#inFlight = deps.snapshotsInFlight
    this.#accepted = deps.snapshotsInFlight.accepted
  }

  /** See {@link OutgoingSnapshots.request}. */
  request(region: Region, minIndex: LogIndex): Snapshot | undefined {
    return this.#outgoing.request(region, minIndex)
  }

  /** Must be called when the region's replica is removed from the store. */
  onReplicaRemoved(regionId: RegionId): void {
    for (const key of this.#accepted.dropPending(regionId)) this.#remove(key)
    this.#outgoing.drop(regionId)
  }

  send(replica: Replica, message: PeerMessage): void {
    const { snapshot, to } = message.message
    const acquired = snapshot && this.#outgoing.acquire(snapshot, replica.regionId)
    if (acquired === undefined) {
      replica.reportSnapshot(to, false)
      return
    }
    const { region, engine, release } = acquired
    const chunks = snapshotChunks(engine, region, this.#deps.checksum, { chunkBytes: this.#chunkBytes })
    this.#inFlight.onSendStarted()
    this.#deps.transport.sendSnapshot(message, chunks, (isAccepted) => {
      this.#inFlight.onSendEnded()
      try {
        release(isAccepted)
        replica.reportSnapshot(to, isAccepted)
      } catch (error) {
        this.#deps.onFailed(error as Error)
      }
    })
  }

  /**
   * Receives a snapshot from another store's `send`. Resolves when it is complete and durable; the message may then be
   * stepped into Raft.
   * @throws RAFTSTORE_SNAPSHOT_REJECTED, RAFTSTORE_SNAPSHOT_CORRUPTION, NoSpaceError, FileIoError
   */
  async receive({ regionId, to, message }: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { snapshot } = message
    if (snapshot === undefined) throw snapshotRejectedError(regionId, 'the message contains no snapshot')
    const region = decodeSnapshotData(snapshot.data)
    if (region.id !== regionId) throw snapshotRejectedError(regionId, `the snapshot belongs to region ${region.id}`)
    if (!region.peers.some(({ id, storeId }) => id === to.id && storeId === to.storeId)) {
      throw snapshotRejectedError(regionId, `the receiving peer ${to.id} is not among the snapshot's peers`)
    }
    this.#checkOverlap(region)
    if (!this.#inFlight.startReceiving(regionId))
      throw snapshotRejectedError(regionId, 'another snapshot of the region is being received')
    try {
      const { snapshotFiles, admission } = this.#deps
      await snapshotFiles.receive(snapshotKeyOf(regionId, snapshot), region, admission.admit(region, chunks))
      // Another region may have started to overlap this one during the transfer.
      if (this.#deps.findOverlaps(region).blockers.length > 0) this.discard({ regionId, message })
      this.#checkOverlap(region)
    } finally {
      this.#inFlight.endReceiving(regionId)
    }
  }

  /**
   * Must be called after the message of a received snapshot was stepped into Raft. `pending` is Raft's pending
   * snapshot, if any. If Raft did not accept the received snapshot, its file is removed.
   */
  afterStep(message: PeerMessage, pending: Snapshot | undefined): void {
    const { snapshot } = message.message
    if (snapshot === undefined || pending?.index !== snapshot.index || pending.term !== snapshot.term) {
      this.discard(message)
      return
    }
    const region = decodeSnapshotData(snapshot.data)
    const { replaced } = this.#deps.findOverlaps(region)
    for (const superseded of this.#accepted.add(snapshotKeyOf(message.regionId, snapshot), region, replaced))
      this.#remove(superseded)
  }

  /**
   * Removes the file of a received snapshot that Raft has not accepted. The file is kept if this is a duplicate of a
   * snapshot that Raft has already accepted.
   */
  discard({ regionId, message: { snapshot } }: Pick<PeerMessage, 'regionId' | 'message'>): void {
    if (snapshot === undefined) return
    const key = snapshotKeyOf(regionId, snapshot)
    if (!this.#accepted.has(key)) this.#remove(key)
  }

  #remove(key: SnapshotKey): void {
    this.#deps.snapshotFiles.remove(key).catch(this.#deps.onFailed)
  }

  /**
   * True if the message may be stepped into Raft. Another region may have started to overlap the snapshot since it was
   * received.
   */
  canStep({ message: { snapshot } }: PeerMessage): boolean {
    if (snapshot === undefined) return false
    const region = decodeSnapshotData(snapshot.data)
    if (this.#deps.predatesRemovedSource(region)) return false
    return !this.#accepted.overlaps(region) && this.#deps.findOverlaps(region).blockers.length === 0
  }

  /** The replicas that an accepted snapshot replaces. The removal of some may have started since it was accepted. */
  replacedBy(regionId: RegionId, snapshot: Snapshot): readonly Replica[] {
    return this.#accepted.replacedBy(snapshotKeyOf(regionId, snapshot))
  }

  /**
   * True if an accepted snapshot replaces the replica. It must then get no messages and apply nothing. A split would
   * create a region in the range that the snapshot is about to clear.
   */
  willReplace(replica: Replica): boolean {
    return this.#accepted.willReplace(replica)
  }

  /**
   * Replaces the replica's data with the snapshot's. Snapshots are applied one at a time, because each saturates the
   * disk. The replicas in `replaced` must be stopped, and `waitForWrites` resolves when none of their writes is in
   * flight. Resolves when the snapshot is applied or found corrupt, or when an engine has failed, which stops the
   * store.
   */
  apply(
    replica: Replica,
    { snapshot }: ReplicaReady & { readonly snapshot: Snapshot },
    { replaced, waitForWrites, onApplied, onCorrupted }: ApplySnapshotTask,
  ): Promise<void> {
    const { index, term, data } = snapshot
    const region = decodeSnapshotData(data)
    const key = snapshotKeyOf(region.id, snapshot)
    this.#accepted.markApplying(key)
    this.#applying = this.#applying.then(async () => {
      const position = { index, term }
      const previousRegion = replica.isInitialized ? replica.region : undefined
      await waitForWrites()
      const incoming = { region, position, hardState: replica.hardState }
      const isApplied = await applySnapshot(this.#deps, incoming, previousRegion, replaced)
      this.#accepted.markApplied(key)
      if (previousRegion !== undefined) this.#deps.onReplaced(previousRegion)
      if (!isApplied) return onCorrupted(incoming)
      replica.onSnapshotApplied(region, position)
      onApplied()
    })
    this.#applying = this.#applying.catch(this.#deps.onFailed)
    return this.#applying
  }

  /** Resolves when all snapshots passed to `apply` so far are applied or have failed. */
  drained(): Promise<void> {
    return this.#applying
  }

  async close(): Promise<void> {
    this.#outgoing.close()
    await this.#applying
  }

  #checkOverlap(region: Region): void {
    const [blocker] = this.#deps.findOverlaps(region).blockers
    if (blocker === undefined) return
    const { id, startKey, endKey } = blocker.region
    throw snapshotRejectedError(region.id, `it overlaps the local region ${id}, [${toHex(startKey)}, ${toHex(endKey)})`)
  }
}

function snapshotKeyOf(regionId: RegionId, { index, term }: Snapshot): SnapshotKey {
  return { regionId, index, term }
}
