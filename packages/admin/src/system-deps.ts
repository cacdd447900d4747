import { type Checksum, type Clock, type FileSystem, type Random, systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { createChecksum } from '@stratakv/wasm'

/** The production dependencies of this package's public API. */
export function systemDeps(): { fs: FileSystem; clock: Clock; random: Random; checksum: Checksum } {
  return {
    fs: createNodeFileSystem(),
    clock: systemClock(),
    random: systemRandom(),
    checksum: createChecksum(),
  }
}
