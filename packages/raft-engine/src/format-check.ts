import type { FileSystem } from '@stratakv/core'
import { decodeFileHeader, maxFileHeaderBytes } from './format/file-header.ts'
import { parseFileName } from './format/file-name.ts'
import { RaftEngineError } from './raft-engine-error.ts'

/**
 * Checks that no newer engine has written to the log in `directory`, by reading the header of each queue's last file.
 * Opening the log rejects such a file too, but may repair other files first. Corruption is not reported.
 *
 * @throws RAFT_ENGINE_VERSION, FileNotFoundError, FileIoError
 */
export async function checkLogFormat(fileSystem: FileSystem, directory: string): Promise<void> {
  const names = (await fileSystem.list(directory)).map(({ name }) => name).sort()
  for (const queue of ['append', 'rewrite']) {
    const name = names.findLast((each) => parseFileName(each)?.kind === queue)
    if (name === undefined) continue
    const file = await fileSystem.open(`${directory}/${name}`, 'read')
    const bytes = new Uint8Array(maxFileHeaderBytes)
    const header = decodeFileHeader(bytes.subarray(0, await file.readAt(bytes, 0).finally(() => file.close())))
    if ('errorKind' in header && header.errorKind === 'version')
      throw new RaftEngineError(
        'RAFT_ENGINE_VERSION',
        `${directory}/${name} has an ${header.detail}: run the version that wrote it, or a newer one. Nothing was changed`,
      )
  }
}
