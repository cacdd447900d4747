/**
 * Modules for tests: one injects RPC and disk faults into a StrataKV node, and one makes it as strict as TiKV.
 *
 * @packageDocumentation
 */
export { FaultRuleError, FaultsExposedError } from './errors.ts'
export { type FaultOptions, faultInjection } from './fault-injection.ts'
export type {
  CallFaultRule,
  CallFilter,
  DelayFault,
  DelayRule,
  DiskFault,
  DiskFaultRule,
  FaultRule,
  FaultTrigger,
  RegionFault,
} from './fault-rule.ts'
export type { ActiveFault } from './fault-table.ts'
export type { Faults, FreezeTarget } from './node-faults.ts'
export { type StrictMode, strictMode } from './strict/strict-mode.ts'
