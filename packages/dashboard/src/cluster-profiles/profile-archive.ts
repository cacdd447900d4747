import { concatBytes } from '@stratakv/core'
import { strToU8, Zip, ZipPassThrough } from 'fflate'
import type { TargetProfile } from './profile-groups.ts'

const readme = `The .proto files are pprof profiles:

  go tool pprof -http=127.0.0.1:6060 FILE

speedscope and Pyroscope read them, too. Files that end with .txt are text.
`

/**
 * Writes profiles to a zip archive with NgMonitoring's file names. Profiles are added one at a time, so that a large
 * archive does not block the event loop.
 */
export async function createProfileArchive(
  profiles: AsyncIterable<{ readonly target: TargetProfile; readonly data: Uint8Array }>,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  const zip = new Zip((error, chunk) => {
    if (error) throw error
    chunks.push(chunk)
  })
  // Files are added without compression, because the profiles are already compressed.
  const add = (name: string, data: Uint8Array, unixSeconds?: number) => {
    const file = new ZipPassThrough(name)
    if (unixSeconds !== undefined) file.mtime = unixSeconds * 1000
    zip.add(file)
    file.push(data, true)
  }
  for await (const { target, data } of profiles) {
    const { kind, ts, store } = target
    const name = `${kind}_tikv_${store.address}_${ts}`.replaceAll(':', '_')
    add(`${name}.${kind === 'goroutine' ? 'txt' : 'proto'}`, data, ts)
  }
  add('README.md', strToU8(readme))
  zip.end()
  return concatBytes(...chunks)
}
