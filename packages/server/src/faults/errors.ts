import { StrataError } from '@stratakv/core'
import { showValue } from '../show-value.ts'

/** A fault rule is not valid. No rule was added. */
export class FaultRuleError extends StrataError {
  readonly code = 'SERVER_FAULT_RULE'
  /** The wrong field of the rule, such as `probability`, or `rule` when the rule as a whole is wrong. */
  readonly field: string
  /** The wrong value, as JSON. */
  readonly got: string
  /** Description of the values that the field allows. */
  readonly takes: string
  constructor(field: string, got: unknown, takes: string) {
    const shown = showValue(got)
    super(`fault rule: ${field} takes ${takes}, but is ${shown}`)
    this.field = field
    this.got = shown
    this.takes = takes
  }
}

/** `node.faults` was used on a node that was opened without the option `faults`. */
export class FaultsOffError extends StrataError {
  readonly code = 'SERVER_FAULTS_OFF'
  constructor() {
    super('this node cannot fail on purpose: open it with `faults: {}`')
  }
}

/** A node that other machines can reach was opened with faults. */
export class FaultsExposedError extends StrataError {
  readonly code = 'SERVER_FAULTS_EXPOSED'
  /** The configuration key that names the address. */
  readonly key: string
  readonly address: string
  constructor(key: string, address: string) {
    super(
      `${key} is ${address}, which other machines may reach, and anybody who reaches a node with faults may break it: ` +
        'listen on 127.0.0.1, or say that this is meant (faults.exposed, --faults-exposed)',
    )
    this.key = key
    this.address = address
  }
}
