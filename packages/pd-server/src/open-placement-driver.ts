import { releaseAll } from '@stratakv/core/internal'
import { resolvePdConfig } from '@stratakv/pd-scheduler/internal'
import { createClusterId, createMemberId } from './cluster.ts'
import { driverChecks } from './cluster-problems.ts'
import { createDurableDirectory } from './durable-directory.ts'
import { groupKeys } from './member/group-records.ts'
import { MemberError } from './member/member-error.ts'
import { MetadataStore } from './metadata-store.ts'
import { withValidation } from './metadata-validation.ts'
import { encodeDecimal, metadataKeys } from './persisted-values.ts'
import { defaultRewriteAfterBytes, EmbeddedPlacementDriver } from './placement-driver.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver-options.ts'

/**
 * Opens a standalone PD in `directory`, creating a new cluster if the directory is empty. Resolves when PD is ready to
 * serve and the first TSO window is persisted.
 * @throws FileLockedError when another process has locked the directory
 * @throws PD_GROUP_DIRECTORY when the directory belongs to a member of a multi-member PD
 * @throws InvalidPdConfigError before anything is written
 * @throws PD_METADATA_CORRUPTION, PD_METADATA_VALUE, PD_METADATA_VERSION when the metadata file is corrupted,
 * invalid or from a newer version
 */
export async function openPlacementDriver(
  deps: PlacementDriverDeps,
  options: PlacementDriverOptions,
): Promise<EmbeddedPlacementDriver> {
  resolvePdConfig(options.placement)
  const { fs, clock, random } = deps
  const { directory, rewriteAfterBytes = defaultRewriteAfterBytes } = options
  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/LOCK`)

  let metadata: MetadataStore | undefined
  const releaseStorage = () => releaseAll([metadata, lock])
  try {
    metadata = await MetadataStore.open(fs, { directory, rewriteAfterBytes, onPoisoned: deps.onStorageFailed })
    if (metadata.get(groupKeys.applyState) !== undefined)
      throw new MemberError(
        'PD_GROUP_DIRECTORY',
        `${directory} belongs to a member of a multi-member PD: open it as a PlacementDriverMember`,
      )

    if (metadata.get(metadataKeys.clusterId) === undefined && metadata.entries('').length === 0) {
      // Write these in one commit, so that a file that has only some of them is known to be corrupted.
      await metadata.commit([
        { key: metadataKeys.clusterId, value: encodeDecimal(createClusterId(clock.unixMs(), random)) },
        { key: metadataKeys.memberId, value: encodeDecimal(createMemberId(random)) },
        { key: metadataKeys.idWindowEnd, value: encodeDecimal(0) },
        { key: metadataKeys.tsoWindowEnd, value: encodeDecimal(0) },
      ])
    }

    const driver = new EmbeddedPlacementDriver(deps, options, withValidation(metadata), {
      checks: driverChecks,
      releaseStorage,
    })
    if (!options.ignoresWallClock) await driver.gc.startPendingTtls()
    await driver.timestamps(1)
    return driver
  } catch (error) {
    await releaseStorage()
    throw error
  }
}
