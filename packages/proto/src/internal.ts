// For StrataKV's other packages. This is not a public API.

export { batchedName } from './commands.ts'
export { encodeWith } from './message-codec.ts'
export { operatorFromMessage, operatorToMessage } from './operator-message.ts'
export {
  recoveryPlanFromMessage,
  recoveryPlanToMessage,
  storeReportFromMessage,
  storeReportToMessage,
} from './recovery-message.ts'
export { storeStatsFromMessage, storeStatsToMessage } from './store-stats-message.ts'
export { type TiflashMethod, tiflashMethods } from './tiflash-methods.ts'
export type { WireWriter } from './wire-writer.ts'
