import { generationRecords, type RecordedGeneration } from '@stratakv/cluster-records'
import {
  type ClusterRecords,
  emptyBytes,
  type KvEngine,
  type Logger,
  type MessageCodec,
  type MethodBinding,
  type MethodDefinition,
  type PlacementDriver,
  RpcStatusError,
  rpcStatus,
  type StoreId,
  unary,
} from '@stratakv/core'

export const emptyMessage: MessageCodec<object> = { encode: () => emptyBytes, decode: () => ({}) }

/** The StrataKV-specific RPC that calls {@link StoreGeneration.advance}. Its messages are empty. */
export const advanceGenerationMethod: MethodDefinition<object, object> = {
  path: '/stratakv.Stores/AdvanceGeneration',
  kind: 'unary',
  request: emptyMessage,
  response: emptyMessage,
}

export interface StoreGenerationDeps {
  readonly storeId: StoreId
  readonly engine: Pick<KvEngine, 'get' | 'write'>
  /** Where the engine keeps the generation, in CF default. */
  readonly key: Uint8Array
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  readonly logger: Logger
}

/**
 * Detects that a store's data directory was replaced with an earlier copy while PD's was not.
 *
 * The generation is a counter that the store writes to its engine, and then to PD. A backup advances it after it has read
 * from the store. So if the engine has a lower generation than PD, the store may lack writes that a backup has.
 */
export class StoreGeneration {
  readonly #deps: StoreGenerationDeps
  #lastUpdate: Promise<unknown> = Promise.resolve()
  /** The update that has not started yet, which callers share. */
  #nextUpdate: Promise<void> | undefined

  readonly method: MethodBinding = unary(advanceGenerationMethod, async () => {
    await this.advance().catch((cause: unknown) => {
      throw new RpcStatusError(rpcStatus.unavailable, `cannot advance the generation: ${String(cause)}`, { cause })
    })
    return {}
  })

  private constructor(deps: StoreGenerationDeps) {
    this.#deps = deps
  }

  /** Records a rollback in PD, if there was one. Call it before the store serves. @throws an error of PD or the engine */
  static async open(deps: StoreGenerationDeps): Promise<StoreGeneration> {
    const generation = new StoreGeneration(deps)
    const { local, record } = await generation.#read()
    if (record === undefined || local < record.generation) await generation.advance()
    return generation
  }

  /** Resolves once a generation that began after this call is durable. @throws an error of PD or the engine */
  advance(): Promise<void> {
    this.#nextUpdate ??= this.#lastUpdate.then(() => {
      this.#nextUpdate = undefined
      return this.#update()
    })
    this.#lastUpdate = this.#nextUpdate.catch(() => {})
    return this.#nextUpdate
  }

  async #update(): Promise<void> {
    const { engine, key, records, placementDriver, logger, storeId } = this.#deps
    const save = (revision: number, value: RecordedGeneration) =>
      generationRecords.of(storeId).replace(records, revision, value)
    const writeLocal = (generation: number) =>
      engine.write([{ type: 'put', cf: 'default', key, value: new TextEncoder().encode(`${generation}`) }], {
        sync: true,
      })

    for (;;) {
      const { local, record, revision } = await this.#read()
      if (record === undefined) {
        // The malformed record may have been the evidence of a rollback.
        if (await save(revision, { generation: local, rolledBackTs: await placementDriver.timestamps(1) }))
          logger.warn('the generation in PD was malformed, so no existing backup can be continued: take a full backup')
      } else if (local >= record.generation) {
        await writeLocal(local + 1)
        if (await save(revision, { ...record, generation: local + 1 })) return
      } else if (await save(revision, { ...record, rolledBackTs: await placementDriver.timestamps(1) })) {
        // PD is written first here, because the engine's low generation is the only evidence of the rollback.
        await writeLocal(record.generation)
        logger.warn('the data directory is an earlier copy, so no existing backup can be continued: take a full backup')
      }
    }
  }

  /** `record` is `undefined` if it is malformed. */
  async #read() {
    const { engine, key, records, storeId } = this.#deps
    const found = await generationRecords.of(storeId).readRaw(records)
    const local = Number(new TextDecoder().decode(await engine.get('default', key)))
    const record = found === undefined ? { generation: 0, rolledBackTs: 0n } : generationRecords.tryDecode(found.text)
    return { local, record, revision: found?.revision ?? 0 }
  }
}
