import { constants } from 'node:fs'
import { cp } from 'node:fs/promises'
import {
  type Clock,
  type FileSystem,
  type KvEngine,
  noTelemetry,
  type RaftLogEngine,
  StrataError,
} from '@stratakv/core'
import type { RecoveryMode } from '@stratakv/raft-engine'
import { findLostLogs, resetLostLog } from '@stratakv/raftstore'
import { configSchema } from '@stratakv/server'
import {
  engineDirectory,
  isEmptyOrMissing,
  openRaftLogAt,
  type RaftLogDirectory,
  raftDbDirectory,
  raftEngineDirectory,
} from '@stratakv/server/internal'
import { copyEngineFiles, findEngineFiles } from './engine-files.ts'
import type { FindingList } from './finding.ts'
import { restoreLogAdvice } from './raft-log-check.ts'

export interface LostLogDeps {
  readonly fs: FileSystem
  readonly clock: Clock
}

/**
 * Compares the Raft log with the applied state, as a node does at startup. An otherwise valid log can end too early,
 * for example if its last file was truncated or restored from an older copy.
 *
 * @param engine the KV engine, or a copy of it
 * @param tempPath path for a temporary copy of the log, because opening a log writes to it; it must not exist yet, and
 * the caller removes it
 */
export async function checkLostLogs(
  deps: LostLogDeps,
  directory: string,
  engine: KvEngine,
  tempPath: string,
  findings: FindingList,
): Promise<void> {
  const logDirectory = await findLogDirectory(deps.fs, directory)
  if (logDirectory === undefined) return

  const location = `${directory}/${logDirectory}`
  await copyDirectory(location, tempPath)
  let logEngine: RaftLogEngine | undefined
  try {
    logEngine = await openLog(deps, tempPath, logDirectory)
    for (const { regionId, appliedIndex, canReset } of await findLostLogs({ engine, logEngine })) {
      findings.add({
        severity: 'error',
        code: 'RAFT_LOG_LOST',
        location,
        detail: `region ${regionId}: the Raft log does not continue the data in kv/, whose applied index is ${appliedIndex}. One of them has lost writes, so the node cannot start`,
        advice: canReset ? skipLostLogAdvice : restoreLogAdvice,
        ...(canReset ? { repair: 'skip-lost-log' } : {}),
      })
    }
  } catch (error) {
    if (!(error instanceof StrataError)) throw error
    // Errors mention the temporary copy, but the user needs the original path.
    const detail = `the node cannot start with this log: ${error.message.replaceAll(tempPath, location)}`
    findings.add({ severity: 'error', code: 'RAFT_LOG', location, detail, advice: restoreLogAdvice })
  } finally {
    await logEngine?.close()
  }
}

const skipLostLogAdvice =
  'restore the whole Raft log from a copy taken after the last clean shutdown. Without one, rerun with --repair to continue from the data in kv/. After a clean shutdown, kv/ holds all data; after a crash, the last writes may be missing'

/**
 * Repairs regions whose Raft log ends before their applied index, where possible, by resetting the log so that it
 * continues after that index. The KV engine and the log are first backed up to directories whose names end in
 * `backupSuffix`. Returns one line of text for each action taken.
 */
export async function skipLostLogs(
  deps: LostLogDeps,
  directory: string,
  backupSuffix: string,
): Promise<readonly string[]> {
  const logDirectory = await findLogDirectory(deps.fs, directory)
  if (logDirectory === undefined) return []

  const [enginePath, logPath] = [`${directory}/${engineDirectory}`, `${directory}/${logDirectory}`]
  const [engineBackupPath, logBackupPath] = [
    `${enginePath}.before-${backupSuffix}`,
    `${logPath}.before-${backupSuffix}`,
  ]
  const files = await findEngineFiles(deps.fs, directory)
  // If this `--repair` run has also repaired the engine, that step already made the backup.
  if ((await deps.fs.stat(engineBackupPath)) === undefined) await copyEngineFiles(files, engineBackupPath)
  await copyDirectory(logPath, logBackupPath)
  await deps.fs.syncDirectory(engineBackupPath)

  const engine = await files.open({ path: files.path })
  try {
    const logEngine = await openLog(deps, logPath, logDirectory)
    try {
      const actions: string[] = []
      for (const lostLog of await findLostLogs({ engine, logEngine })) {
        if (!lostLog.canReset) continue
        await resetLostLog({ engine, logEngine }, lostLog)
        actions.push(`region ${lostLog.regionId} resumes after its applied index ${lostLog.appliedIndex}`)
      }
      return [...actions, `the old files are in ${engineBackupPath} and ${logBackupPath}`]
    } finally {
      await logEngine.close()
    }
  } finally {
    await engine.close()
  }
}

/**
 * Finds the Raft log's subdirectory. Returns `undefined` if there is none, as when `raft-engine.dir` points elsewhere.
 */
async function findLogDirectory(fs: FileSystem, directory: string): Promise<RaftLogDirectory | undefined> {
  for (const logDirectory of [raftEngineDirectory, raftDbDirectory] as const) {
    if (!(await isEmptyOrMissing(fs, `${directory}/${logDirectory}`))) return logDirectory
  }
  return undefined
}

export function openLog(
  { fs, clock }: LostLogDeps,
  path: string,
  directory: RaftLogDirectory,
  recoveryMode: RecoveryMode = 'tolerate-tail-corruption',
): Promise<RaftLogEngine> {
  const config = { ...configSchema().complete(), 'raft-engine.recovery-mode': recoveryMode }
  return openRaftLogAt({ fs, clock, telemetry: noTelemetry() }, path, config, directory)
}

/** Copies a directory, using reflinks where the file system supports them. */
export function copyDirectory(from: string, to: string): Promise<void> {
  return cp(from, to, { recursive: true, mode: constants.COPYFILE_FICLONE })
}
