/** A gRPC response message that the process sent. */
export interface SentData {
  /** The port that the connection was made to. */
  readonly port: number
  /** The message with its prefix of 5 bytes. */
  readonly payload: Uint8Array
  /** Logs that had unsynced bytes when the last bytes of the message were sent. */
  readonly unsyncedLogs: readonly string[]
  /** Logs that were written to since the previous message on this port. */
  readonly writtenLogs: readonly string[]
  /** All bytes of each log that had been synced when the last bytes of the message were sent. */
  readonly syncedBytes: ReadonlyMap<string, Uint8Array>
}

/** Options of strace for a trace that {@link readWireTrace} can read. Add `-o FILE`. */
export const wireTraceOptions = [
  '-f',
  // -yy: print paths and socket addresses for descriptors. -xx: print strings in hexadecimal.
  '-yy',
  '-xx',
  ...['-s', '1048576'],
  ...['-e', 'trace=openat,close,write,writev,pwrite64,pwritev,sendto,sendmsg,fdatasync,fsync,unlink,unlinkat'],
] as const

/**
 * Extracts the sent messages from strace output. A write counts from the start of its call, but a sync only from the
 * end of its call, so a missing sync is never overlooked.
 */
export function readWireTrace(lines: readonly string[]): SentData[] {
  const unsynced = new Map<string, number[]>()
  const synced = new Map<string, number[]>()
  const writtenSince = new Map<number, Set<string>>()
  const pendingSyncs = new Map<string, string>()
  const durable = new DurableDescriptors()
  const connections = new Map<string, MessageReader>()
  const sent: SentData[] = []
  const written = (log: string, parameters: string) => {
    const bytes = unsynced.get(log) ?? []
    for (const byte of stringsOf(parameters)) bytes.push(byte)
    unsynced.set(log, bytes)
    for (const logs of writtenSince.values()) logs.add(log)
  }
  for (const line of lines) {
    const [, thread, call, rest] = /^(\d+) +(?:<\.\.\. )?(\w+)(?:\(| resumed>)(.*)$/.exec(line) ?? []
    if (thread === undefined || call === undefined || rest === undefined) continue
    const isResumed = line.includes(' resumed>')
    const log = logOf(rest)
    if (call === 'openat' || call === 'close') {
      durable.take(thread, call, rest)
      continue
    }
    // A write through such a descriptor is a write and a sync.
    const isDurable = isResumed ? pendingSyncs.has(thread) : durable.has(rest)
    if (isDurable && !isResumed && log !== undefined) written(log, rest)
    if (isDurable || call === 'fdatasync' || call === 'fsync') {
      const target = isResumed ? pendingSyncs.get(thread) : log
      if (target === undefined) continue
      if (line.includes('<unfinished ...>')) {
        pendingSyncs.set(thread, target)
        continue
      }
      pendingSyncs.delete(thread)
      if (!/ = \d+$/.test(line)) continue
      const bytes = synced.get(target) ?? []
      for (const byte of unsynced.get(target) ?? []) bytes.push(byte)
      synced.set(target, bytes)
      unsynced.delete(target)
    } else if (isResumed) {
      // The call was already handled when it started.
    } else if (call.startsWith('unlink')) {
      if (log !== undefined) unsynced.delete(log)
    } else if (log !== undefined) {
      written(log, rest)
    } else {
      const [, connection, port] = /^\d+<(TCP:\[[^\]]*:(\d+)->[^\]]*\])>/.exec(rest) ?? []
      if (connection === undefined) continue
      const reader = connections.get(connection) ?? new MessageReader()
      connections.set(connection, reader)
      for (const payload of reader.take(stringsOf(rest))) {
        sent.push({
          port: Number(port),
          payload,
          unsyncedLogs: [...unsynced.keys()],
          writtenLogs: [...(writtenSince.get(Number(port)) ?? [])],
          syncedBytes: new Map([...synced].map(([name, bytes]) => [name, Uint8Array.from(bytes)])),
        })
        writtenSince.set(Number(port), new Set())
      }
    }
  }
  return sent
}

/** Descriptors that were opened with O_DSYNC. */
class DurableDescriptors {
  readonly #open = new Set<string>()
  /** Threads whose `openat` with O_DSYNC has not returned. */
  readonly #opening = new Set<string>()

  take(thread: string, call: string, parameters: string): void {
    if (call === 'close') {
      this.#open.delete(/^\d+/.exec(parameters)?.[0] ?? '')
      return
    }
    if (parameters.includes('O_DSYNC')) this.#opening.add(thread)
    if (parameters.includes('<unfinished ...>')) return
    const opened = / = (\d+)</.exec(parameters)?.[1]
    if (this.#opening.delete(thread) && opened !== undefined) this.#open.add(opened)
  }

  /** True when the parameters of a call begin with such a descriptor. */
  has(parameters: string): boolean {
    return this.#open.has(/^\d+/.exec(parameters)?.[0] ?? '')
  }
}

const frameHeaderBytes = 9
const dataFrame = 0
const prefixBytes = 5

/** Joins the bytes that one connection sends and finds the gRPC messages in them. A DATA frame may carry several, or a part of one. */
class MessageReader {
  #rest: number[] = []
  /** Bytes of unfinished messages, by the id of the HTTP/2 stream. */
  readonly #streams = new Map<number, number[]>()

  take(bytes: readonly number[]): Uint8Array[] {
    this.#rest = this.#rest.concat(bytes)
    const found: Uint8Array[] = []
    while (this.#rest.length >= frameHeaderBytes) {
      const header = Buffer.from(this.#rest.slice(0, frameHeaderBytes))
      const end = frameHeaderBytes + header.readUIntBE(0, 3)
      if (this.#rest.length < end) break
      if (header[3] === dataFrame) found.push(...this.#messages(header.readUInt32BE(5), end))
      this.#rest = this.#rest.slice(end)
    }
    return found
  }

  /** The messages that the frame at the start of `#rest` completes. */
  #messages(streamId: number, frameEnd: number): Uint8Array[] {
    let held = (this.#streams.get(streamId) ?? []).concat(this.#rest.slice(frameHeaderBytes, frameEnd))
    const found: Uint8Array[] = []
    while (held.length >= prefixBytes) {
      const end = prefixBytes + Buffer.from(held.slice(0, prefixBytes)).readUInt32BE(1)
      if (held.length < end) break
      found.push(Uint8Array.from(held.slice(0, end)))
      held = held.slice(end)
    }
    this.#streams.set(streamId, held)
    return found
  }
}

/** `kv/000003.log` or `pd/metadata.log`, for a descriptor of such a file. */
function logOf(parameters: string): string | undefined {
  const [, path] = /^(?:AT_FDCWD, |\d+<)"?((?:\\x[0-9a-f]{2})+)/.exec(parameters) ?? []
  if (path === undefined) return undefined
  return /[^/]+\/[^/]+\.(?:log|raftlog)$/.exec(Buffer.from(path.replaceAll('\\x', ''), 'hex').toString())?.[0]
}

/** The bytes of all strings among the parameters, one after the other. */
function stringsOf(parameters: string): number[] {
  const hex = [...parameters.matchAll(/"((?:\\x[0-9a-f]{2})*)"/g)].map(([, string]) => string!.replaceAll('\\x', ''))
  return [...Buffer.from(hex.join(''), 'hex')]
}
