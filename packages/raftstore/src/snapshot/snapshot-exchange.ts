import { type Checksum, type Clock, type LogIndex, type Region, type RegionId, toHex } from '@stratakv/core'
import type { Snapshot } from '@stratakv/raft'
import { SnapshotRefusedError } from '../errors.ts'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaWork } from '../replica/replica-options.ts'
import { decodeSnapshotData } from '../wire/snapshot-record.ts'
import { type ApplySnapshotDeps, applySnapshot, type IncomingSnapshot, type ReplacedRegion } from './apply-snapshot.ts'
import { OutgoingSnapshots } from './outgoing-snapshots.ts'
import { snapshotChunks } from './snapshot-source.ts'
import type { SnapshotName } from './snapshot-spool.ts'
import { TakenSnapshots } from './taken-snapshots.ts'

/** The local replicas that overlap the key range of an incoming snapshot. */
export interface SnapshotObstacles {
  /** Replicas that must stay. The snapshot is rejected while there is one. */
  readonly obstacles: readonly Replica[]
  /** Replicas of regions that were merged on other stores. They are removed when the snapshot is restored. */
  readonly replaced: readonly Replica[]
}

export interface SnapshotExchangeDeps extends ApplySnapshotDeps {
  readonly clock: Clock
  readonly checksum: Checksum
  readonly transport: PeerTransport
  readonly obstaclesTo: (region: Region) => SnapshotObstacles
  readonly onFailed: (error: Error) => void
}

/** Numbers of Raft snapshots on a store. */
export interface SnapshotCounts {
  readonly sending: number
  readonly receiving: number
  /** Received, and waiting to be applied or being applied. */
  readonly applying: number
}

export interface SnapshotApplication {
  readonly replaced: readonly ReplacedRegion[]
  readonly ready: () => Promise<void>
  readonly onRestored: () => void
  /** Called instead of `onRestored` when the file was corrupt, with what is on disk now. */
  readonly onDamaged: (stored: IncomingSnapshot) => void
}

export interface SnapshotExchangeOptions {
  readonly chunkBytes: number
}

/**
 * Sends and receives Raft snapshots. A snapshot initializes a new replica, or catches up one that needs entries which
 * the leader has compacted.
 *
 * The leader's store streams the region from an engine snapshot in chunks, which the receiver writes to a file. When
 * the file is durable, Raft accepts the snapshot and {@link applySnapshot} replaces the replica's data. Later entries
 * are replicated through the log.
 */
export class SnapshotExchange {
  readonly #deps: SnapshotExchangeDeps
  readonly #chunkBytes: number
  readonly #outgoing: OutgoingSnapshots
  readonly #receiving = new Set<RegionId>()
  readonly #taken = new TakenSnapshots()
  #sendingCount = 0
  #applying: Promise<void> = Promise.resolve()

  constructor(deps: SnapshotExchangeDeps, { chunkBytes }: SnapshotExchangeOptions) {
    this.#deps = deps
    this.#chunkBytes = chunkBytes
    this.#outgoing = new OutgoingSnapshots(deps)
  }

  get counts(): SnapshotCounts {
    return { sending: this.#sendingCount, receiving: this.#receiving.size, applying: this.#taken.count }
  }

  /** See {@link OutgoingSnapshots.want}. */
  want(region: Region, atLeast: LogIndex): Snapshot | undefined {
    return this.#outgoing.want(region, atLeast)
  }

  /** Must be called when the region's replica is removed from the store. */
  forget(regionId: RegionId): void {
    for (const name of this.#taken.forget(regionId)) this.#remove(name)
    this.#outgoing.drop(regionId)
  }

  send(replica: Replica, message: PeerMessage): void {
    const { snapshot, to } = message.message
    const taken = snapshot && this.#outgoing.take(snapshot, replica.regionId)
    if (taken === undefined) {
      replica.snapshotSent(to, false)
      return
    }
    const { region, engine, release } = taken
    const chunks = snapshotChunks(engine, region, this.#deps.checksum, { chunkBytes: this.#chunkBytes })
    this.#sendingCount++
    this.#deps.transport.sendSnapshot(message, chunks, (isTaken) => {
      this.#sendingCount--
      try {
        release()
        replica.snapshotSent(to, isTaken)
      } catch (error) {
        this.#deps.onFailed(error as Error)
      }
    })
  }

  /**
   * Receives a snapshot from another store's `send`. Resolves when it is complete and durable; the message may then be
   * stepped into Raft.
   * @throws SnapshotRejectedError, SnapshotCorruptionError, NoSpaceError, FileIoError
   */
  async receive({ regionId, to, message }: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { snapshot } = message
    if (snapshot === undefined) throw new SnapshotRefusedError(regionId, 'the message contains no snapshot')
    const region = decodeSnapshotData(snapshot.data)
    if (region.id !== regionId) throw new SnapshotRefusedError(regionId, `it belongs to region ${region.id}`)
    if (!region.peers.some(({ id, storeId }) => id === to.id && storeId === to.storeId)) {
      throw new SnapshotRefusedError(regionId, `peer ${to.id} is not among its peers`)
    }
    this.#refuseOverlap(region)
    if (this.#receiving.has(regionId)) throw new SnapshotRefusedError(regionId, 'another snapshot of the region is being received')
    this.#receiving.add(regionId)
    try {
      await this.#deps.spool.receive({ regionId, index: snapshot.index, term: snapshot.term }, region, chunks)
      // Another region may have started to overlap this one during the transfer.
      if (this.#deps.obstaclesTo(region).obstacles.length > 0) this.discard({ regionId, message })
      this.#refuseOverlap(region)
    } finally {
      this.#receiving.delete(regionId)
    }
  }

  /**
   * Must be called after the message of a received snapshot was stepped into Raft. `pending` is the snapshot that Raft
   * has accepted, if any. If that is a different one, the file of the received snapshot is removed.
   */
  stepped(message: PeerMessage, pending: Snapshot | undefined): void {
    const { snapshot } = message.message
    if (snapshot === undefined || pending?.index !== snapshot.index || pending.term !== snapshot.term) {
      this.discard(message)
      return
    }
    const region = decodeSnapshotData(snapshot.data)
    for (const given of this.#taken.add(nameOf(message.regionId, snapshot), region)) this.#remove(given)
  }

  /** Removes the file of a received snapshot that Raft has not accepted. The file stays if Raft accepted the same snapshot before. */
  discard({ regionId, message: { snapshot } }: Pick<PeerMessage, 'regionId' | 'message'>): void {
    if (snapshot === undefined) return
    const name = nameOf(regionId, snapshot)
    if (!this.#taken.has(name)) this.#remove(name)
  }

  #remove(name: SnapshotName): void {
    this.#deps.spool.remove(name).catch(this.#deps.onFailed)
  }

  /**
   * True if the message may be stepped into Raft. Another region may have started to overlap the snapshot since it was
   * received.
   */
  admits({ message: { snapshot } }: PeerMessage): boolean {
    if (snapshot === undefined) return false
    const region = decodeSnapshotData(snapshot.data)
    return !this.#taken.meets(region) && this.#deps.obstaclesTo(region).obstacles.length === 0
  }

  /**
   * The replicas of other regions in the snapshot's range. Here `blockers` are replicas whose removal started after
   * `canStep`.
   */
  placeOf({ data }: Snapshot): SnapshotObstacles {
    return this.#deps.obstaclesTo(decodeSnapshotData(data))
  }

  /**
   * Replaces the replica's data with the snapshot's. Snapshots are applied one at a time, because each saturates the
   * disk. The replicas of `replaced` are stopped, and `ready` resolves when none of their writes is in flight. Resolves
   * when the snapshot is applied or found corrupt, or when an engine has failed, which stops the store.
   */
  apply(
    replica: Replica,
    { snapshot }: ReplicaWork & { readonly snapshot: Snapshot },
    { replaced, ready, onRestored, onDamaged }: SnapshotApplication,
  ): Promise<void> {
    const { index, term, data } = snapshot
    const region = decodeSnapshotData(data)
    const name = nameOf(region.id, snapshot)
    this.#taken.begin(name)
    this.#applying = this.#applying.then(async () => {
      const position = { index, term }
      const before = replica.isInitialized ? replica.region : undefined
      await ready()
      const incoming = { region, position, hardState: replica.hardState }
      const isApplied = await applySnapshot(this.#deps, incoming, before, replaced)
      this.#taken.end(name)
      if (!isApplied) return onDamaged(incoming)
      replica.restored(region, position)
      onRestored()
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

  #refuseOverlap(region: Region): void {
    const [obstacle] = this.#deps.obstaclesTo(region).obstacles
    if (obstacle === undefined) return
    const { id, startKey, endKey } = obstacle.region
    throw new SnapshotRefusedError(
      region.id,
      `it overlaps the local region ${id}, [${toHex(startKey)}, ${toHex(endKey)})`,
    )
  }
}

function nameOf(regionId: RegionId, { index, term }: Snapshot): SnapshotName {
  return { regionId, index, term }
}
