import { concatBytes, systemClock, yieldToEventLoop } from '@stratakv/core'
import { Profile } from 'pprof-format'
import { chunked, createProfileChunk } from './profile-builder.ts'

/**
 * Decodes a pprof profile.proto message, gzipped or not.
 *
 * @throws if the gzip data is corrupted
 * @example
 * ```ts
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { startProfiler } from '@stratakv/profiler'
 * import { decodeProfile, functionTotals, stackTree } from '@stratakv/profiler/stacks'
 *
 * const fileSystem = createNodeFileSystem()
 * const profiler = await startProfiler({ fileSystem }, { directory: './profiles' })
 * const profile = await decodeProfile(await profiler.capture('cpu', 200))
 * await profiler.close()
 *
 * for (const { name, total } of functionTotals(stackTree(profile, 'wall')))
 *   console.log(name, `${total / 1e6} ms`)
 * ```
 */
export async function decodeProfile(bytes: Uint8Array): Promise<Profile> {
  const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b
  return Profile.decode(isGzip ? await pipeThrough(new DecompressionStream('gzip'), [bytes]) : bytes)
}

/** Encodes a gzipped pprof profile.proto message, as read by `go tool pprof` and other tools. */
export async function encodeProfile(profile: Profile): Promise<Uint8Array> {
  return encodeChunks(splitIntoChunks(profile))
}

/**
 * Encodes a profile from chunks, such as those of {@link ProfileBuilder.chunks}. Yields to the event loop between
 * chunks, so a large profile causes no long pause.
 */
export async function encodeChunks(chunks: Iterable<Profile>): Promise<Uint8Array> {
  return pipeThrough(new CompressionStream('gzip'), encodeEach(chunks))
}

/** Encodes each chunk separately. Protobuf messages can be concatenated: the decoder appends their repeated fields. */
async function* encodeEach(chunks: Iterable<Profile>): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) {
    yield chunk.encode()
    // A write to Node's CompressionStream resolves without a turn of the event loop, until its buffer is full.
    await yieldToEventLoop(systemClock())
  }
}

function* splitIntoChunks({ sample, location, function: functions, ...rest }: Profile): Generator<Profile> {
  for (const chunk of chunked(functions)) yield createProfileChunk({ function: chunk })
  for (const chunk of chunked(location)) yield createProfileChunk({ location: chunk })
  for (const chunk of chunked(sample)) yield createProfileChunk({ sample: chunk })
  yield new Profile(rest as ConstructorParameters<typeof Profile>[0])
}

/**
 * Pipes chunks through a stream and collects the output. `Response` could collect the output too, but using it would
 * make Node load its whole HTTP client.
 */
async function pipeThrough(
  { readable, writable }: CompressionStream | DecompressionStream,
  inputChunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<Uint8Array> {
  const writer = writable.getWriter()
  const write = async () => {
    for await (const chunk of inputChunks) await writer.write(chunk as Uint8Array<ArrayBuffer>)
    await writer.close()
  }
  const reader = readable.getReader()
  const read = async () => {
    const chunks: Uint8Array[] = []
    for (;;) {
      const { done, value } = await reader.read()
      if (done) return concatBytes(...chunks)
      chunks.push(value)
    }
  }
  // Both the read and the write fail on corrupted data, so awaiting them in sequence would leave an unhandled
  // rejection.
  const [bytes] = await Promise.all([read(), write()])
  return bytes
}
