import { is, type Shape } from '@stratakv/core'
import { schedulersCheck } from '@stratakv/pd-scheduler'
import { hasOnlyKnownOptions } from '@stratakv/pd-scheduler/internal'
import { isExactObject, isFileSystem, isStrings } from './argument-checks.ts'
import { parseVersion } from './cluster-version.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver.ts'

export const placementDriverDepsShape: Shape<PlacementDriverDeps> = {
  fs: isFileSystem,
  clock: is.clock,
  random: is.random,
  telemetry: is.telemetry,
  onSchedulerFailed: is.optional(is.function),
  onClockOffset: is.optional(is.function),
}

export const placementDriverOptionsShape: Shape<PlacementDriverOptions> = {
  directory: is.nonEmptyString,
  clientUrls: isStrings,
  name: is.optional(is.nonEmptyString),
  version: is.optional(
    is.satisfying('a version such as 6.1.0', (value) => typeof value === 'string' && parseVersion(value) === value),
  ),
  rewriteAfterBytes: is.optional(is.number(0)),
  placement: is.optional(hasOnlyKnownOptions),
  schedulers: is.optional(schedulersCheck),
  keyVisualizer: is.optional(isExactObject({ columnMs: is.integer(1) })),
}
