import type { Checksum, FileSystem } from '@stratakv/core'
import { inspectLevelFiles } from '@stratakv/level-engine'
import { checkLog } from '@stratakv/raft-engine/tools'
import { levelLogDirectory, raftEngineDirectory } from '../data-directory/data-directory.ts'
import type { FindingList } from './finding.ts'

export const restoreLogAdvice =
  'restore it from a copy taken after the last clean shutdown. Without one, restore a backup into a new data directory or, if there are other replicas, start the store empty and let it replicate from them'

/**
 * Checks the Raft log if its directory is among `subdirectories`, the list in the marker file. Reports corruption as
 * findings.
 */
export async function checkRaftLog(
  deps: { readonly fs: FileSystem; readonly checksum: Checksum },
  directory: string,
  subdirectories: readonly string[],
  findings: FindingList,
): Promise<void> {
  for (const logDirectory of [raftEngineDirectory, levelLogDirectory]) {
    if (!subdirectories.includes(logDirectory)) continue
    const location = `${directory}/${logDirectory}`
    if ((await deps.fs.stat(location)) === undefined || (await deps.fs.list(location)).length === 0) {
      const detail = 'the Raft log is missing, including the last acknowledged writes'
      const advice = `no action needed if raft-engine.dir points to another directory. Otherwise ${restoreLogAdvice}`
      findings.add({ severity: 'error', code: 'DIRECTORY_MISSING', location, detail, advice })
    } else if (logDirectory === raftEngineDirectory) await checkRaftEngine(deps.fs, location, findings)
    else await checkLevelLog(deps.checksum, location, findings)
  }
}

async function checkRaftEngine(fileSystem: FileSystem, location: string, findings: FindingList): Promise<void> {
  const report = await checkLog({ fileSystem }, { paths: [location] })
  for (const { severity, path, offset, detail } of report.findings) {
    const advice =
      severity === 'info'
        ? 'no action needed: this is normal after a crash or in a recycled file'
        : severity === 'warning'
          ? 'no action needed after a crash or power failure: the truncated part was never acknowledged. Otherwise the disk has lost data: restore a backup'
          : `${restoreLogAdvice}; \`stratakv raft-engine repair\` makes the log readable by dropping the corrupted parts`
    findings.add({ severity, code: 'RAFT_LOG', location: path, detail: `at byte ${offset} ${detail}`, advice })
  }
}

async function checkLevelLog(checksum: Checksum, location: string, findings: FindingList): Promise<void> {
  for (const { name, offset, detail, isTail } of await inspectLevelFiles({ checksum }, location)) {
    findings.add({
      severity: isTail && name.endsWith('.log') ? 'warning' : 'error',
      code: 'RAFT_LOG',
      location: `${location}/${name}`,
      detail: `at byte ${offset} ${detail}`,
      advice: restoreLogAdvice,
    })
  }
}
