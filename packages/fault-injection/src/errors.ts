import { StrataError } from '@stratakv/core'
import { formatValueForError } from '@stratakv/core/internal'

/** A fault rule is not valid. No rule was added. */
export class FaultRuleError extends StrataError {
  readonly code = 'SERVER_FAULT_RULE'
  /** The invalid field, such as `probability`, or `rule` if the rule as a whole is invalid. */
  readonly field: string
  /** The invalid value, as JSON. */
  readonly got: string
  /** Description of the values that the field allows. */
  readonly expected: string
  constructor(field: string, got: unknown, expected: string) {
    const formatted = formatValueForError(got)
    super(`invalid fault rule: ${field} is ${formatted}, expected ${expected}`)
    this.field = field
    this.got = formatted
    this.expected = expected
  }
}

/** Fault injection was enabled on a node that other machines can reach. */
export class FaultsExposedError extends StrataError {
  readonly code = 'SERVER_FAULTS_EXPOSED'
  /** The configuration key that names the address. */
  readonly key: string
  readonly address: string
  constructor(key: string, address: string) {
    super(
      `${key} is ${address}, which would let other machines inject faults into this node: ` +
        'listen on 127.0.0.1, or allow this explicitly (the option `exposed`, or --faults-exposed)',
    )
    this.key = key
    this.address = address
  }
}
