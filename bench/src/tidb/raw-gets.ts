import { connect } from '@stratakv/client/grpc'
import { sleep, systemClock } from '@stratakv/core'

export const getsPerSecond = 500
const keyCount = 1000

/** A raw application beside TiDB, in the default keyspace of API V2. */
export class RawGets {
  readonly #client: Awaited<ReturnType<typeof connect>>

  private constructor(client: Awaited<ReturnType<typeof connect>>) {
    this.#client = client
  }

  static async load(pdAddress: string): Promise<RawGets> {
    const client = await connect({ pd: [pdAddress], keyspace: 'DEFAULT' })
    const value = new Uint8Array(256).fill(7)
    await client.raw.batchPut(Array.from({ length: keyCount }, (_, index) => ({ key: `key${index}`, value })))
    return new RawGets(client)
  }

  /** Reads at a fixed rate, and returns each latency in milliseconds, from the read's scheduled start. */
  async measure(seconds: number): Promise<number[]> {
    const clock = systemClock()
    const startedAt = clock.now()
    const latencies: Promise<number>[] = []
    for (let index = 0; index < seconds * getsPerSecond; index++) {
      const scheduledAt = startedAt + (1000 * index) / getsPerSecond
      if (scheduledAt > clock.now()) await sleep(clock, scheduledAt - clock.now())
      const latency = this.#client.raw.get(`key${index % keyCount}`).then((value) => {
        if (value === undefined) throw new Error(`key${index % keyCount} is missing`)
        return clock.now() - scheduledAt
      })
      // A failure is reported below.
      latency.catch(() => {})
      latencies.push(latency)
    }
    return Promise.all(latencies)
  }

  close(): Promise<void> {
    return this.#client.close()
  }
}
