import type { CompactionBacklog, FlowControlFactors } from '@stratakv/core'
import { checkArgument, is, writeStallThresholdsCheck } from '@stratakv/core/internal'

const methodsCheck = is.implementing('FlowControlFactors, such as levelSignals(db) returns', 'backlogs')
const propertiesCheck = is.having({ stallThresholds: writeStallThresholdsCheck, rangeDeletionCount: is.unsigned })
const amountCheck = is.number(0, Number.MAX_SAFE_INTEGER)
const backlogsCheck = is.arrayOf(
  is.having<CompactionBacklog>({
    columnFamilies: is.arrayOf(is.string),
    immutableMemtables: amountCheck,
    level0Files: amountCheck,
    pendingCompactionBytes: amountCheck,
  }),
)

/** A missing or misspelled metric would compare as below every threshold. @throws InvalidArgumentError */
export function checkSignals(name: string, signals: FlowControlFactors): void {
  checkArgument(name, signals, methodsCheck)
  checkArgument(name, signals, propertiesCheck)
  readBacklogs(name, signals)
}

/** @throws InvalidArgumentError */
export function readBacklogs(name: string, signals: FlowControlFactors): readonly CompactionBacklog[] {
  const backlogs = signals.backlogs()
  checkArgument(`${name}.backlogs()`, backlogs, backlogsCheck)
  return backlogs
}
