/**
 * Online migration of a StrataKV cluster from API V1 to API V2.
 *
 * @packageDocumentation
 */

export { apiMigration } from './api-migration-module.ts'
export { enforceKeyspaceBoundaries } from './control/boundary-rule.ts'
export { type BlockingKey, checkKeys, type KeyCheckResult } from './control/key-check.ts'
export {
  MigrationController,
  type MigrationControllerDeps,
  MigrationRejectedError,
} from './control/migration-controller.ts'
export type { StoreReport, V1ClientActivity } from './migration-records.ts'
export type { MigrationView } from './migration-steps.ts'
