import { createClient, type TikvClient } from '@stratakv/client'
import { concatBytes, fromHex, randomBelow, type SeededRandom, toHex } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import {
  MigrationController,
  MigrationRejectedError,
} from '../../../packages/api-migration/src/control/migration-controller.ts'
import { pick } from '../pick.ts'
import { clientOptionsOf, simulatedKeyspace } from '../world/region-keys.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const deletedValue = Number.POSITIVE_INFINITY
const tidbRowPrefix = fromHex('7480000000000000055F72')
const longValue = 'v'.repeat(300)

/**
 * A raw key whose value only increases until the key is deleted, which is modeled as `deletedValue` (infinity). A
 * delayed or duplicated request therefore cannot restore an earlier value.
 */
interface Counter {
  readonly key: Uint8Array
  /** The highest value known to be stored. */
  acknowledged: number
  /** The highest value that a client has tried to write. */
  attempted: number
}

/**
 * Client 1 is the administrator, who begins, rolls back and commits the API V2 migration. Client 2 runs API V1
 * transactions, and the other clients write raw keys through both API versions. Every acknowledged write must remain
 * readable.
 */
export class ApiMigrationWorkload implements Workload {
  readonly name = 'api-migration'
  readonly clientCount = 5
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  /** The administrator's next action, or the final outcome of the migration. */
  stage: 'begin' | 'roll back' | 'copy' | 'commit' | 'finished' | 'rejected' = 'begin'
  readonly #counters: Counter[] = [...'acgmptz']
    .flatMap((letter) => [
      ...[1, 2, 3].map((index) => bytes(`${letter}/${index}`)),
      // A raw key that looks like an encoded MVCC key with a timestamp suffix.
      concatBytes(encodeBytes(bytes(letter)), bytes('12345678')),
    ])
    .map((key) => ({ key, acknowledged: 0, attempted: 0 }))
  readonly #committedKeys: Uint8Array[] = []
  readonly #violations: string[] = []
  /**
   * If true, transactions on keys that cannot be migrated race with the start of the migration. Otherwise those
   * transactions run only after the migration has started, and the migration must succeed.
   */
  readonly #racesWithStart: boolean
  #rollbacksLeft: number
  #txnCount = 0
  #v2!: TikvClient
  #migration!: MigrationController

  constructor(random: SeededRandom) {
    this.#racesWithStart = randomBelow(random, 4) === 0
    this.#rollbacksLeft = pick(random, [0, 0, 1])
  }

  connect(cluster: SimulatedCluster): void {
    this.#v2 = createClient(cluster.addClient().deps, clientOptionsOf('V2'))
    const { clock, placementDriver } = cluster.addClient().deps
    this.#migration = new MigrationController({
      ...{ clock, placementDriver, records: placementDriver.records, onProgress() {} },
      // The real implementation adds a region label rule through PD's HTTP API, which the simulator lacks. Loading the
      // keyspace makes PD add the same rule.
      enforceBoundaries: async () => void (await placementDriver.keyspace(simulatedKeyspace.name)),
    })
  }

  async prepare(client: TikvClient): Promise<void> {
    await client.raw.batchPut(this.#counters.map(({ key }) => ({ key, value: '0' })))
  }

  async step(actor: WorkloadClient): Promise<void> {
    try {
      if (actor.id === 1) await this.#advanceMigration()
      else if (actor.id === 2) await this.#transact(actor)
      else await this.#increment(actor)
      this.counts.done++
    } catch (error) {
      if (!(error instanceof MigrationRejectedError)) this.counts[isOutcomeUnknown(error) ? 'unknown' : 'failed']++
      else if (this.#racesWithStart && error.message.includes('cannot migrate key')) this.stage = 'rejected'
    }
  }

  async check(v1: TikvClient): Promise<string[]> {
    const client = this.stage === 'finished' ? this.#v2 : v1
    for (const counter of this.#counters) await this.#read(client, counter)
    const snapshot = await v1.snapshot()
    for (const key of this.#committedKeys) {
      const value = await snapshot.get(key).then((found) => found && decodeUtf8(found), String)
      if (value !== longValue) this.#violations.push(`committed key ${toHex(key)} is unreadable: ${value}`)
    }
    return this.#violations
  }

  async #advanceMigration(): Promise<void> {
    const migration = this.#migration
    if (this.stage === 'begin') {
      if (this.#racesWithStart && this.#txnCount === 0) return
      await migration.begin()
      this.stage = 'copy'
    } else if (this.stage === 'copy') {
      await migration.awaitCopied()
      this.stage = this.#rollbacksLeft > 0 ? 'roll back' : 'commit'
    } else if (this.stage === 'roll back') {
      await migration.rollBack()
      this.#rollbacksLeft--
      this.stage = 'begin'
    } else if (this.stage === 'commit') {
      await migration.commit()
      await migration.awaitFinished()
      this.stage = 'finished'
    }
  }

  async #transact({ client, random }: WorkloadClient): Promise<void> {
    if (randomBelow(random, 2) === 0) return
    const mayWriteUnmigratableKeys = this.#racesWithStart || (this.stage !== 'begin' && this.#rollbacksLeft === 0)
    const prefixes =
      mayWriteUnmigratableKeys && (this.#racesWithStart || randomBelow(random, 2) === 0)
        ? [bytes('order/'), bytes('user/')]
        : [tidbRowPrefix]
    const keys = prefixes.map((prefix) => concatBytes(prefix, bytes(String(this.#txnCount++))))
    await client.txn((txn) => {
      for (const key of keys) txn.put(key, longValue)
    })
    this.#committedKeys.push(...keys)
  }

  async #increment({ client: v1, random }: WorkloadClient): Promise<void> {
    const { stage } = this
    const isV1Disabled = stage === 'commit' || stage === 'finished'
    const client = isV1Disabled || (stage !== 'rejected' && randomBelow(random, 2) === 0) ? this.#v2 : v1
    const counter = pick(random, this.#counters)
    const seen = await this.#read(client, counter)
    if (seen === deletedValue) return
    const next = randomBelow(random, 40) === 0 ? deletedValue : seen + 1
    counter.attempted = Math.max(counter.attempted, next)
    if (next === deletedValue) await client.raw.delete(counter.key, { atomic: true })
    // If the CAS fails, the stored value is already at least `next`.
    else await client.raw.compareAndSwap(counter.key, { previous: String(seen), value: String(next) })
    counter.acknowledged = Math.max(counter.acknowledged, next)
  }

  async #read(client: TikvClient, counter: Counter): Promise<number> {
    const { key, acknowledged } = counter
    const value = await client.raw.get(key)
    const seen = value === undefined ? deletedValue : Number(decodeUtf8(value))
    if (!(seen >= acknowledged && seen <= counter.attempted)) {
      this.#violations.push(
        `raw key ${toHex(key)} is ${seen}, outside ${acknowledged}..${counter.attempted} (Infinity: deleted)`,
      )
    }
    return seen
  }
}
