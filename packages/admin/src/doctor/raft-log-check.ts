import { EngineCorruptionError, type FileSystem } from '@stratakv/core'
import { checkLog } from '@stratakv/raft-engine/tools'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import {
  customLogDirectory,
  isEmptyOrMissing,
  type Marker,
  raftDbDirectory,
  raftEngineDirectory,
} from '@stratakv/server/internal'
import { readAllEntries } from './engine-files.ts'
import type { FindingList } from './finding.ts'

export const restoreLogAdvice =
  'restore the Raft log from a copy taken after the last clean shutdown. Without one, restore a backup into a new data directory or, if there are other replicas, start the store empty and let it replicate from them'

/** Checks the Raft log that the marker file lists. Reports corruption as findings. */
export async function checkRaftLog(
  fs: FileSystem,
  directory: string,
  marker: Marker | undefined,
  findings: FindingList,
): Promise<void> {
  const listed = [raftEngineDirectory, raftDbDirectory, customLogDirectory].filter((name) =>
    marker?.parts.includes(name),
  )
  const customPath = `${directory}/${customLogDirectory}`
  // The marker does not list the directory of a custom part that keeps its files elsewhere.
  const isCustom =
    marker === undefined ? !(await isEmptyOrMissing(fs, customPath)) : (await fs.stat(customPath)) !== undefined
  if (listed.length === 0 && isCustom) skipCustomLog(customPath, findings)

  for (const logDirectory of listed) {
    const location = `${directory}/${logDirectory}`
    if (await isEmptyOrMissing(fs, location)) {
      const detail = 'the Raft log is missing, including the last acknowledged writes'
      const advice =
        logDirectory === customLogDirectory
          ? restoreLogAdvice
          : `no action needed if raft-engine.dir points to another directory. Otherwise ${restoreLogAdvice}`
      findings.add({ severity: 'error', code: 'DIRECTORY_MISSING', location, detail, advice })
    } else if (logDirectory === raftEngineDirectory) await checkRaftEngine(fs, location, findings)
    else if (logDirectory === raftDbDirectory) await checkRaftDb(location, findings)
    else skipCustomLog(location, findings)
  }
}

function skipCustomLog(location: string, findings: FindingList): void {
  const detail =
    'the Raft log is a custom part, so these were not checked: its files, and whether it reaches the applied index'
  findings.add({
    severity: 'info',
    code: 'NOT_CHECKED',
    location,
    detail,
    advice: "check the files with the part's own tools",
  })
}

async function checkRaftEngine(fileSystem: FileSystem, location: string, findings: FindingList): Promise<void> {
  const report = await checkLog({ fileSystem }, { paths: [location] })
  for (const { severity, path, offset, detail } of report.findings) {
    const advice =
      severity === 'info'
        ? 'no action needed: this is normal after a crash or in a recycled file'
        : severity === 'warning'
          ? 'no action needed after a crash or power failure: the truncated record was never acknowledged. ' +
            'Otherwise the disk has lost data: restore a backup'
          : `${restoreLogAdvice}. If this is the only replica, \`stratakv raft-engine repair\` drops the corrupted data, and \`stratakv doctor --repair\` then continues from the data in kv/`
    findings.add({ severity, code: 'RAFT_LOG', location: path, detail: `at byte ${offset}: ${detail}`, advice })
  }
}

async function checkRaftDb(path: string, findings: FindingList): Promise<void> {
  try {
    const engine = await openRocksdbEngine({ path: await findDatabaseDirectory(path), readOnly: true })
    await readAllEntries(engine).finally(() => engine.close())
  } catch (error) {
    if (!(error instanceof EngineCorruptionError)) throw error
    findings.add({
      severity: 'error',
      code: 'RAFT_LOG',
      location: error.path,
      detail: error.message,
      advice: restoreLogAdvice,
    })
  }
}
