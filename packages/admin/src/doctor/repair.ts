import { productVersion } from '@stratakv/server'
import {
  customLogDirectory,
  engineDirectory,
  isEmptyOrMissing,
  type Marker,
  markerFileName,
  placementDriverDirectory,
  raftDbDirectory,
  raftEngineDirectory,
  readMarker,
  writeMarker,
} from '@stratakv/server/internal'
import type { DoctorDeps, DoctorReport } from './directory-inspection.ts'
import { copyEngineFiles, findEngineFiles } from './engine-files.ts'
import { skipLostLogs } from './lost-log-check.ts'

/**
 * Applies the repairs proposed in `report`, backing up what it changes first. The caller must hold the directory lock.
 * Returns one line for each action.
 */
export async function repairDirectory(
  deps: DoctorDeps,
  path: string,
  report: DoctorReport,
): Promise<readonly string[]> {
  const kinds = new Set(report.findings.map(({ repair }) => repair))
  const backupSuffix = new Date(deps.clock.unixMs()).toISOString().replaceAll(':', '-')
  const actions: string[] = []
  const [enginePath, backupPath] = [`${path}/${engineDirectory}`, `${path}/${engineDirectory}.before-${backupSuffix}`]

  if (kinds.has('accept-lost-writes')) {
    const files = await findEngineFiles(deps.fs, path)
    await copyEngineFiles(files, backupPath)
    await deps.fs.syncDirectory(backupPath)
    await files.resetSyncMarker(files.path)
    actions.push(`${enginePath} continues from its last intact state; the old files are in ${backupPath}`)
  }

  if (kinds.has('skip-lost-log')) actions.push(...(await skipLostLogs(deps, path, backupSuffix)))

  if (kinds.has('rewrite-marker')) {
    const markerBackupPath = await backUpMarker(deps, path, backupSuffix)
    await writeMarker(deps.fs, path, await rebuildMarker(deps, path, report))
    actions.push(
      `${path}/${markerFileName} was rewritten${markerBackupPath === undefined ? '' : `; the old file is ${markerBackupPath}`}`,
    )
  }
  return actions
}

/**
 * Builds a marker from the contents of the directory. The cluster id is the one on which
 * `kv/` and `pd/` agree.
 */
async function rebuildMarker(deps: DoctorDeps, path: string, report: DoctorReport): Promise<Marker> {
  const { pd, kv } = report.facts.clusterIds
  const clusterId = pd === kv ? pd : undefined
  const readResult = await readMarker(deps.fs, path)
  if (readResult?.kind === 'marker') return { ...readResult.marker, clusterId }
  // The marker's `parts` field lists the subdirectories that are in use.
  const parts: string[] = []
  for (const directory of [
    engineDirectory,
    placementDriverDirectory,
    raftEngineDirectory,
    raftDbDirectory,
    customLogDirectory,
  ]) {
    if (!(await isEmptyOrMissing(deps.fs, `${path}/${directory}`))) parts.push(directory)
  }
  return {
    engine: report.facts.engine ?? 'rocksdb',
    clusterId,
    parts,
    createdBy: undefined,
    lastOpenedBy: productVersion,
  }
}

/** Copies the marker and returns the path of the copy. `undefined` when there is no marker. */
async function backUpMarker({ fs }: DoctorDeps, path: string, backupSuffix: string): Promise<string | undefined> {
  if ((await fs.stat(`${path}/${markerFileName}`)) === undefined) return undefined
  const backupPath = `${path}/${markerFileName}.before-${backupSuffix}`
  // The marker is copied and not renamed, so that the directory is never without one.
  const source = await fs.open(`${path}/${markerFileName}`, 'read')
  try {
    const bytes = new Uint8Array(await source.sizeBytes())
    await source.readAt(bytes, 0)
    const destination = await fs.open(backupPath, 'create-new')
    try {
      await destination.append([bytes])
      await destination.sync('all')
    } finally {
      await destination.close()
    }
  } finally {
    await source.close()
  }
  return backupPath
}
