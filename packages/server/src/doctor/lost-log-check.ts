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
import { keepLevelDatabase, openLevelEngine } from '@stratakv/level-engine'
import { findLostLogs, leaveLostLog } from '@stratakv/raftstore'
import { defaultConfig } from '../config/config.ts'
import {
  engineDirectory,
  levelLogDirectory,
  type RaftLogDirectory,
  raftEngineDirectory,
} from '../data-directory/data-directory.ts'
import { openRaftLogAt } from '../open-raft-log.ts'
import type { FindingList } from './finding.ts'
import { restoreLogAdvice } from './raft-log-check.ts'

export interface LostLogDeps {
  readonly fs: FileSystem
  readonly clock: Clock
}

/**
 * Compares the Raft log with the data, as a node does when it starts. A log can be undamaged and still end too early, for example when its
 * last file was cut off or comes from an older copy.
 *
 * @param engine the data, or a copy of it
 * @param scratch path for a temporary copy of the log, because opening a log writes to it. Must not exist yet; the caller removes it.
 */
export async function checkLostLogs(
  deps: LostLogDeps,
  directory: string,
  engine: KvEngine,
  scratch: string,
  findings: FindingList,
): Promise<void> {
  const folder = await logDirectoryIn(deps.fs, directory)
  if (folder === undefined) return
  const place = `${directory}/${folder}`
  await copyDirectory(place, scratch)
  let logEngine: RaftLogEngine | undefined
  try {
    logEngine = await openLog(deps, scratch, folder)
    for (const { regionId, appliedIndex, canBeLeft } of await findLostLogs({ engine, logEngine })) {
      findings.add({
        severity: 'error',
        code: 'RAFT_LOG_LOST',
        place,
        detail: `region ${regionId}: the Raft log ends before entry ${appliedIndex}, which the data already contains: the node does not start`,
        advice: canBeLeft ? leaveAdvice : restoreLogAdvice,
        ...(canBeLeft ? { repair: 'leave-lost-log' } : {}),
      })
    }
  } catch (error) {
    if (!(error instanceof StrataError)) throw error
    // Errors name the temporary copy. The operator needs the name of the original.
    const detail = `the node does not start with it: ${error.message.replaceAll(scratch, place)}`
    findings.add({ severity: 'error', code: 'RAFT_LOG', place, detail, advice: restoreLogAdvice })
  } finally {
    await logEngine?.close()
  }
}

const leaveAdvice =
  'put back the whole Raft log if there is a copy from after the last clean stop. Otherwise run this again with --repair: the node then goes on with the data that is in kv/. After a clean stop that is all data; after a crash the last writes may be missing'

/**
 * Repairs regions that have lost part of their log, where that is possible: such a region continues after the last entry that its data
 * contains. Copies data and log before, to names that end in `stamp`. Returns one sentence for each thing done.
 */
export async function leaveLostLogs(deps: LostLogDeps, directory: string, stamp: string): Promise<readonly string[]> {
  const folder = await logDirectoryIn(deps.fs, directory)
  if (folder === undefined) return []
  const [data, log] = [`${directory}/${engineDirectory}`, `${directory}/${folder}`]
  const [keptData, keptLog] = [`${data}.before-${stamp}`, `${log}.before-${stamp}`]
  // If the engine was rebuilt in the same repair, a copy from before that exists already.
  if ((await deps.fs.stat(keptData)) === undefined) await keepLevelDatabase(data, keptData)
  await copyDirectory(log, keptLog)
  const engine = await openLevelEngine({ path: data })
  try {
    const logEngine = await openLog(deps, log, folder)
    try {
      const done: string[] = []
      for (const lost of await findLostLogs({ engine, logEngine })) {
        if (!lost.canBeLeft) continue
        await leaveLostLog({ engine, logEngine }, lost)
        done.push(
          `region ${lost.regionId} goes on after entry ${lost.appliedIndex}, the last one that its data contains`,
        )
      }
      return [...done, `the old files are in ${keptData} and ${keptLog}`]
    } finally {
      await logEngine.close()
    }
  } finally {
    await engine.close()
  }
}

/** The directory of the Raft log. `undefined` when it is not in the data directory: `raft-engine.dir` can name any other place. */
async function logDirectoryIn(fs: FileSystem, directory: string): Promise<RaftLogDirectory | undefined> {
  for (const folder of [raftEngineDirectory, levelLogDirectory] as const) {
    const place = `${directory}/${folder}`
    if ((await fs.stat(place)) !== undefined && (await fs.list(place)).length > 0) return folder
  }
  return undefined
}

function openLog({ fs, clock }: LostLogDeps, path: string, directory: RaftLogDirectory): Promise<RaftLogEngine> {
  return openRaftLogAt({ fs, clock, telemetry: noTelemetry() }, path, defaultConfig(), directory)
}

/** Copies a directory. Takes no space on file systems that can share blocks between files. */
function copyDirectory(from: string, to: string): Promise<void> {
  return cp(from, to, { recursive: true, mode: constants.COPYFILE_FICLONE })
}
