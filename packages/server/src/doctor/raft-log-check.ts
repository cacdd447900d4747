import type { Checksum, FileSystem } from '@stratakv/core'
import { inspectLevelFiles } from '@stratakv/level-engine'
import { checkLog } from '@stratakv/raft-engine/tools'
import { levelLogDirectory, raftEngineDirectory } from '../data-directory/data-directory.ts'
import type { FindingList } from './finding.ts'

export const restoreLogAdvice =
  'put it back from a copy taken after the last clean stop. Without one, restore a backup into a new data directory; with other replicas, let the store start empty and be filled from them'

/** Checks the Raft log, if the marker names one, and reports damage as findings. */
export async function checkRaftLog(
  deps: { readonly fs: FileSystem; readonly checksum: Checksum },
  directory: string,
  parts: readonly string[],
  findings: FindingList,
): Promise<void> {
  for (const folder of [raftEngineDirectory, levelLogDirectory]) {
    if (!parts.includes(folder)) continue
    const place = `${directory}/${folder}`
    if ((await deps.fs.stat(place)) === undefined || (await deps.fs.list(place)).length === 0) {
      const detail = 'the Raft log is gone, and with it the last acknowledged writes'
      const advice = `if raft-engine.dir names another folder, nothing. Otherwise ${restoreLogAdvice}`
      findings.add({ severity: 'error', code: 'FOLDER_MISSING', place, detail, advice })
    } else if (folder === raftEngineDirectory) await checkRaftEngine(deps.fs, place, findings)
    else await checkLevelLog(deps.checksum, place, findings)
  }
}

async function checkRaftEngine(fileSystem: FileSystem, place: string, findings: FindingList): Promise<void> {
  const report = await checkLog({ fileSystem }, { paths: [place] })
  for (const { severity, path, offset, detail } of report.findings) {
    const advice =
      severity === 'info'
        ? 'nothing: crashes and recycled files leave this'
        : severity === 'warning'
          ? 'after a crash or a power cut, nothing: the rest was never acknowledged. Otherwise the disk has lost data: restore a backup'
          : `${restoreLogAdvice}; \`stratakv raft-engine repair\` makes the log readable and leaves out the damaged parts`
    findings.add({ severity, code: 'RAFT_LOG', place: path, detail: `at byte ${offset} ${detail}`, advice })
  }
}

async function checkLevelLog(checksum: Checksum, place: string, findings: FindingList): Promise<void> {
  for (const { name, offset, detail, isTail } of await inspectLevelFiles({ checksum }, place)) {
    findings.add({
      severity: isTail && name.endsWith('.log') ? 'warning' : 'error',
      code: 'RAFT_LOG',
      place: `${place}/${name}`,
      detail: `at byte ${offset} ${detail}`,
      advice: restoreLogAdvice,
    })
  }
}
