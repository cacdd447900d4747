import { assert, type FileSystem, type Logger } from '@stratakv/core'
import { formatVersion, type Marker, writeMarker } from './marker.ts'

export interface UpgradeDeps {
  readonly fs: FileSystem
  readonly logger: Logger
}

/** Given to each upgrade step. The directory is locked, and no file in it is open. */
export interface UpgradeContext extends UpgradeDeps {
  readonly directory: string
}

/**
 * Upgrades a directory from one format to the next. A step must be idempotent, because it is rerun from the start after
 * a crash, and its writes must be durable before it returns. The caller then writes the new marker; until then the
 * directory has the old format.
 */
export interface UpgradeStep {
  readonly from: number
  /** Describes the step in the log, such as `add the cluster id to the marker`. */
  readonly name: string
  /** Resolves to the marker of the next format. */
  run(context: UpgradeContext, marker: Marker): Promise<Marker>
}

/** All upgrade steps in order, up to the newest format. A released step must never change. */
export const upgradeSteps: readonly UpgradeStep[] = [
  {
    from: 1,
    name: "add a checksum, the cluster id and the StrataKV version to the data directory's marker file",
    // The version that created the directory is not known. The cluster id is written later, as in a new directory,
    // when kv/ and pd/ are open.
    run: async (_context, marker) => ({ ...marker, clusterId: undefined, createdBy: undefined, format: 2 }),
  },
  {
    from: 2,
    name: 'add the list of required directories to the marker file',
    // Format 3 adds a Raft log, but this step does not create it. When the node opens, it creates an empty log (the
    // existing data stays in kv/ and is not copied into it), and then adds the log's directory to the marker.
    run: async (_context, marker) => ({ ...marker, format: 3 }),
  },
]

/**
 * Upgrades the directory to the newest format, step by step. Each step is durable before the next begins, so an upgrade
 * interrupted by a crash resumes at the next startup. Resolves to the new marker.
 */
export async function upgradeDirectory(
  deps: UpgradeDeps,
  directory: string,
  marker: Marker,
  steps: readonly UpgradeStep[] = upgradeSteps,
): Promise<Marker> {
  let current = marker
  for (const step of steps) {
    if (step.from < current.format) continue
    assert(step.from === current.format, `no upgrade step begins at format ${current.format}`)
    deps.logger.info('upgrading the data directory: older versions will no longer open it', {
      directory,
      from: step.from,
      to: step.from + 1,
      step: step.name,
    })
    const next = await step.run({ ...deps, directory }, current)
    assert(next.format === step.from + 1, 'an upgrade step must advance the format by one')
    await writeMarker(deps.fs, directory, next)
    current = next
  }
  assert(steps !== upgradeSteps || current.format === formatVersion, 'the upgrade steps must end at the current format')
  return current
}
