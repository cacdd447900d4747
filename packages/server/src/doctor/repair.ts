import { repairLevelDatabase } from '@stratakv/level-engine'
import {
  engineDirectory,
  levelLogDirectory,
  placementDriverDirectory,
  raftEngineDirectory,
} from '../data-directory/data-directory.ts'
import { formatVersion, type Marker, markerName, readMarker, writeMarker } from '../data-directory/marker.ts'
import type { DoctorDeps, DoctorReport } from './examination.ts'
import { leaveLostLogs } from './lost-log-check.ts'

/**
 * Makes the repairs that the findings of `report` propose, and copies what it changes before. The caller holds the directory's lock.
 * Returns one sentence for each thing done.
 */
export async function repairDirectory(
  deps: DoctorDeps,
  path: string,
  report: DoctorReport,
  version: string,
): Promise<readonly string[]> {
  const kinds = new Set(report.findings.map(({ repair }) => repair))
  const stamp = new Date(deps.clock.unixMs()).toISOString().replaceAll(':', '-')
  const done: string[] = []
  if (kinds.has('rebuild-engine')) {
    const [engine, keep] = [`${path}/${engineDirectory}`, `${path}/${engineDirectory}.before-${stamp}`]
    await repairLevelDatabase(deps, engine, keep)
    done.push(`${engine} was rebuilt from what is readable; the old files are in ${keep}`)
  }
  if (kinds.has('leave-lost-log')) done.push(...(await leaveLostLogs(deps, path, stamp)))
  if (kinds.has('rewrite-marker')) {
    const kept = await keepMarker(deps, path, stamp)
    await writeMarker(deps.fs, path, await markerFor(deps, path, report, version))
    done.push(`${path}/${markerName} was written anew${kept === undefined ? '' : `; the old file is ${kept}`}`)
  }
  return done
}

/** Makes a marker from the content of the directory. The engine is LevelDB, and the cluster id is the one on which `kv/` and `pd/` agree. */
async function markerFor(deps: DoctorDeps, path: string, report: DoctorReport, version: string): Promise<Marker> {
  const { pd, kv } = report.facts.clusterIds
  const clusterId = pd === kv ? pd : undefined
  const reading = await readMarker(deps.fs, path)
  // A directory whose marker is lost gets the newest format. That is right as long as upgrades change only the marker, and the Raft log is
  // recognised by its directory. An upgrade that changes more must also give this function a way to recognise an older directory.
  if (reading?.kind === 'marker') return { ...reading.marker, format: formatVersion, clusterId }
  const parts: string[] = []
  for (const directory of [engineDirectory, placementDriverDirectory, raftEngineDirectory, levelLogDirectory]) {
    const at = `${path}/${directory}`
    if ((await deps.fs.stat(at)) !== undefined && (await deps.fs.list(at)).length > 0) parts.push(directory)
  }
  return { format: formatVersion, engine: 'level', clusterId, parts, createdBy: undefined, lastOpenedBy: version }
}

/** Copies the marker and returns the path of the copy. `undefined` when there is no marker. */
async function keepMarker({ fs }: DoctorDeps, path: string, stamp: string): Promise<string | undefined> {
  if ((await fs.stat(`${path}/${markerName}`)) === undefined) return undefined
  const kept = `${path}/${markerName}.before-${stamp}`
  // The marker is copied and not renamed, so that the directory is never without one.
  const from = await fs.open(`${path}/${markerName}`, 'read')
  try {
    const bytes = new Uint8Array(await from.sizeBytes())
    await from.readAt(bytes, 0)
    const to = await fs.open(kept, 'create-new')
    try {
      await to.append([bytes])
      await to.sync('all')
    } finally {
      await to.close()
    }
  } finally {
    await from.close()
  }
  return kept
}
