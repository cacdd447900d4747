import type { EmbeddedPlacementDriver } from '@stratakv/pd-scheduler'
import type { Logger } from './log/logger.ts'

/** Warns at PD startup about scheduler problems and about persisted settings that override the config. */
export function logPlacementSettings({ settings, coordinator }: EmbeddedPlacementDriver, logger: Logger): void {
  for (const problem of coordinator.schedulers.problems) logger.warn(problem)
  for (const { key, startup, changed } of settings.overridden)
    logger.warn(`${key} was changed at runtime, which overrides its configured value`, { given: startup, changed })
}
