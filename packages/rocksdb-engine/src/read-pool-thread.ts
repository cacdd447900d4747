import type { ScanRequest } from '@stratakv/core/internal'
import type { Binding, NativeColumnFamily } from './binding.ts'

/** What a read pool thread loads into the block cache: a batch of a scan, or the values of some keys. */
export type PrefetchRequest = ScanRequest | { readonly cf: ScanRequest['cf']; readonly keys: readonly Uint8Array[] }

/** How long a read was blocked, and how much it read. */
export interface ReadCost {
  readonly elapsedMs: number
  /** Number of seeks and point lookups. */
  readonly lookupCount: number
  /** Number of entries that an iterator stepped over. */
  readonly entryCount: number
  /** Total size of what was read. */
  readonly bytes: number
}

export interface ThreadData {
  readonly bindingPath: string
  readonly databasePath: string
}

/** Measures how long one thread is blocked, as opposed to running or waiting for a CPU. */
export interface BlockedTimer {
  start(): void
  /** The part of the `elapsedMs` since `start` that was spent blocked; all of it where the OS has no statistics. */
  blockedMs(elapsedMs: number): number
  close(): void
}

/**
 * Opens the statistics of the calling thread. Pool threads run the source text of this function too. Source: Linux
 * `Documentation/scheduler/sched-stats.rst`.
 */
export function openBlockedTimer(
  fs: Pick<typeof import('node:fs'), 'openSync' | 'readSync' | 'closeSync'>,
): BlockedTimer {
  // The run time is updated only at scheduler ticks, so up to one tick of its increase may precede `start`.
  const tickMs = 4

  let file: number
  try {
    file = fs.openSync('/proc/thread-self/schedstat', 'r')
  } catch {
    return { start() {}, blockedMs: (elapsedMs) => elapsedMs, close() {} }
  }

  const line = Buffer.alloc(64)
  const read = () => line.toString('latin1', 0, fs.readSync(file, line, 0, line.length, 0))
  let atStart = ''
  return {
    start() {
      atStart = read()
    },
    blockedMs(elapsedMs) {
      const [before, after] = [atStart.split(' ').map(Number), read().split(' ').map(Number)]
      if (!after[2]) return elapsedMs
      const [runNs, waitNs, timeSliceCount] = after.map((value, index) => value - before[index]!)
      return timeSliceCount === 0 ? 0 : elapsedMs - waitNs! / 1e6 - Math.max(0, runNs! / 1e6 - tickMs)
    },
    close: () => fs.closeSync(file),
  }
}

/**
 * The main function of a read pool thread. It responds to each array of {@link PrefetchRequest}s with their
 * {@link ReadCost}s, and to `measure` with the size of its heap. It ends at the message `close`.
 *
 * The thread runs the source text of this function, which therefore must not refer to anything outside it. A separate
 * script file would be missing from the bundle of an application.
 */
export function runReadPoolThread(load: NodeJS.Require, openTimer: typeof openBlockedTimer): void {
  const timer = openTimer(load('node:fs'))
  const { parentPort, workerData }: typeof import('node:worker_threads') = load('node:worker_threads')
  const { bindingPath, databasePath }: ThreadData = workerData
  const native: Binding = load(bindingPath)
  const { constants } = native
  let keyBuffer = new Uint8Array(1 << 15)
  const valueBuffer = new Uint8Array(1 << 16)
  const lengths = new Uint32Array(new ArrayBuffer(8))
  const handles = new Map<string, NativeColumnFamily>()

  function prepare(name: string, keyBytes: number): NativeColumnFamily {
    let handle = handles.get(name)
    if (handle === undefined) {
      handle = new native.Database()
      handle.open(databasePath, { name })
      handle.setDefaultValueBuffer(valueBuffer)
      handle.setIteratorState(new Uint8Array(lengths.buffer))
      handles.set(name, handle)
    }
    if (keyBytes > keyBuffer.length) keyBuffer = new Uint8Array(keyBytes)
    handle.setDefaultKeyBuffer(keyBuffer)
    return handle
  }

  function scan({ cf, lower, upper, isReverse, maxCount, maxBytes }: ScanRequest): [count: number, bytes: number] {
    const end = lower.length + upper.length
    const handle = prepare(cf, end)
    keyBuffer.set(lower)
    keyBuffer.set(upper, lower.length)
    const flags = constants.ITERATOR_INCLUDE_VALUES_FLAG | (isReverse ? constants.ITERATOR_REVERSE_FLAG : 0)
    const iterator = new native.Iterator(handle, flags, lower.length, lower.length, end, { fillCache: true })
    let count = 0
    let bytes = 0
    try {
      for (; count < maxCount && bytes < maxBytes; count++) {
        const result = iterator.next()
        if (typeof result !== 'number') bytes += result.key.length + result.value!.length
        else if (result === constants.ITERATOR_RESULT_FAST) bytes += lengths[0]! + lengths[1]!
        else break
      }
    } finally {
      iterator.return()
    }
    return [count, bytes]
  }

  function prefetch(request: PrefetchRequest): ReadCost {
    prepare(request.cf, 0)
    timer.start()
    const startedAt = process.hrtime.bigint()
    let entryCount = 0
    let bytes = 0
    try {
      if (!('keys' in request)) [entryCount, bytes] = scan(request)
      else {
        for (const key of request.keys) {
          const handle = prepare(request.cf, key.length)
          keyBuffer.set(key)
          const value: Uint8Array | number | undefined = handle.getSync(key.length, 0)
          bytes += typeof value === 'number' ? value : (value?.length ?? 0)
        }
      }
    } catch {
      // The engine repeats the read on its snapshot, and reports the error if that read fails too.
    }
    const elapsedMs = timer.blockedMs(Number(process.hrtime.bigint() - startedAt) / 1e6)
    return { elapsedMs, entryCount, bytes, lookupCount: 'keys' in request ? request.keys.length : 1 }
  }

  parentPort!.on('message', (requests: readonly PrefetchRequest[] | 'measure' | 'close') => {
    if (requests === 'measure') return parentPort!.postMessage(load('node:v8').getHeapStatistics().total_physical_size)
    if (requests !== 'close') return parentPort!.postMessage(requests.map(prefetch))
    for (const handle of handles.values()) handle.close()
    timer.close()
    parentPort!.close()
  })
}
