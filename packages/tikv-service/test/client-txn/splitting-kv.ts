import { compareBytes, keyInRange, type PlacementDriver, type Region } from '@stratakv/core'
import { type LocalKvOptions, LocalRegions } from '@stratakv/testkit'

/** {@link LocalRegions} that can be split and merged at a key while they serve, and that report this to PD. */
export class SplittingKv extends LocalRegions {
  readonly #placementDriver: PlacementDriver
  /** Called when regions have changed, and awaited before clients can see the change. */
  onRegionsChanged: () => Promise<void> = () => Promise.resolve()

  constructor(placementDriver: PlacementDriver, options: LocalKvOptions) {
    super(options)
    this.#placementDriver = placementDriver
  }

  /** Splits a region at `key`, an encoded key. Does nothing when a region begins there already. */
  async splitAt(key: Uint8Array): Promise<void> {
    const region = this.#regionOf(key)
    if (compareBytes(region.startKey, key) === 0) return
    const id = await this.#placementDriver.allocateIds(2)
    await this.split(region.id, key, { regionId: id, peerIds: [id + 1] })
    await this.#report([id, region.id])
  }

  /** Merges the region of `key` with the next one, if there is one. */
  async mergeAt(key: Uint8Array): Promise<void> {
    const left = this.#regionOf(key)
    if (left.endKey.length === 0) return
    await this.merge(this.#regionOf(left.endKey).id, left.id)
    await this.#report([left.id])
  }

  #regionOf(key: Uint8Array): Region {
    return this.regions.find(({ startKey, endKey }) => keyInRange(key, startKey, endKey))!
  }

  async #report(ids: readonly number[]): Promise<void> {
    await this.onRegionsChanged()
    for (const regionId of ids) {
      const { region, term, release } = this.snapshot({ regionId })
      release()
      await this.#placementDriver.regionHeartbeat({
        region,
        leader: region.peers[0]!,
        term,
        bytesWritten: 0,
        keysWritten: 0,
        bytesRead: 0,
        keysRead: 0,
        approximateSizeBytes: 0,
        approximateKeyCount: 0,
      })
    }
  }
}
