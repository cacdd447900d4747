import { execFileSync } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { statusServer } from '../src/index.ts'

const threadCount = Number(process.env.UV_THREADPOOL_SIZE ?? 4)

/** Blocks every thread of libuv's pool, as a hung disk can. Opening a FIFO waits for its other end. */
function occupyThreadPool(): AsyncDisposable {
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-fifo-'))
  const fifo = join(directory, 'fifo')
  execFileSync('mkfifo', [fifo])
  const opening = Array.from({ length: threadCount }, () => open(fifo, 'r'))
  return {
    async [Symbol.asyncDispose]() {
      const writer = openSync(fifo, 'w')
      for (const handle of await Promise.all(opening)) await handle.close()
      closeSync(writer)
      rmSync(directory, { recursive: true })
    },
  }
}

it.runIf(process.platform === 'linux')('serves compressed metrics while the thread pool is blocked', async () => {
  const anyPort = '127.0.0.1:0'
  const addresses = { 'server.addr': anyPort, 'server.status-addr': anyPort, 'embedded-pd.addr': anyPort }
  await using node = await StorageNode.open({
    config: { ...addresses, 'storage.engine': 'memory' },
    modules: [statusServer()],
    processMetrics: true,
  })
  const { status } = await node.serve()
  await using _ = occupyThreadPool()

  // `fetch` would decompress the body on the thread pool.
  const response = await new Promise<IncomingMessage>((resolve) =>
    get(`http://${status}/metrics`, { headers: { 'accept-encoding': 'gzip' } }, resolve),
  )
  const body = Buffer.concat(await response.toArray())
  expect(gunzipSync(body).toString()).toContain('tikv_thread_cpu_seconds_total{name="main"')
})
