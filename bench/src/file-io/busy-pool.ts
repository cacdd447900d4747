import { promisify } from 'node:util'
import { deflate } from 'node:zlib'

/** Background work that keeps the libuv thread pool busy until it is stopped. */
export interface BusyPool {
  /** Resolves when the last job has finished. */
  stop(): Promise<void>
}

/** Moderately compressible input, like real keys and values. Deflating it takes tens of milliseconds. */
const text = new TextEncoder()
  .encode(
    Array.from({ length: 30_000 }, (_, index) => `{"id":${index * 7919},"name":"user ${index % 977}"}`).join('\n'),
  )
  .subarray(0, 1024 * 1024)

/** Keeps `count` deflate jobs running back to back, to simulate block and stream compression. */
export function keepPoolBusy(count: number): BusyPool {
  let isStopping = false
  const work = async () => {
    while (!isStopping) await promisify(deflate)(text)
  }
  const running = Array.from({ length: count }, work)
  return {
    async stop() {
      isStopping = true
      await Promise.all(running)
    },
  }
}
