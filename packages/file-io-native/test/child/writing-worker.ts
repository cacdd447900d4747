// Starts writes in a worker thread, and ends the worker or the whole process while they run. Neither may crash. Arguments: backend, directory,
// and what to end (`worker` or `process`).
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { type NativeBackend, openNativeFileSystem } from '@stratakv/file-io-native'

const loaderUrl = new URL('../../../../test/run-typescript.mjs', import.meta.url).href

async function write(backend: string, path: string): Promise<void> {
  // They do not all fit in the ring, so some have not started when the worker or the process exits.
  const fs = openNativeFileSystem({ backend: backend as NativeBackend, threadCount: 2, ringEntryCount: 8 })
  const file = await fs.open(path, 'create')
  for (let index = 0; index < 60; index++) {
    // Not awaited, so that the writes still run when the worker or the process ends.
    void file.writeAt([new Uint8Array(100_000).fill(index + 1)], index * 100_000, 'data')
  }
}

if (isMainThread) {
  const [backend, directory, what] = process.argv.slice(2)
  if (what === 'process') {
    await write(backend!, `${directory}/a`)
    process.exit(0)
  }
  for (let round = 0; round < 2; round++) {
    const worker = new Worker(new URL(import.meta.url), {
      workerData: { backend, path: `${directory}/${round}` },
      execArgv: ['--conditions=stratakv-source', '--import', loaderUrl],
    })
    await new Promise((resolve) => worker.once('message', resolve))
    await worker.terminate()
  }
  process.stdout.write('two workers ended\n')
} else {
  await write(workerData.backend, workerData.path)
  parentPort!.postMessage('begun')
}
