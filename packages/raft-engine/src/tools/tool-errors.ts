import { StrataError } from '@stratakv/core'

/** There are no log files at the given paths. */
export class RaftLogNotFoundError extends StrataError {
  readonly code = 'RAFT_ENGINE_LOG_NOT_FOUND'
  readonly paths: readonly string[]
  constructor(paths: readonly string[]) {
    super(`no log files at ${paths.join(', ')}`)
    this.paths = paths
  }
}

/** A repair rule is malformed or cannot be applied. */
export class RaftLogRepairRuleError extends StrataError {
  readonly code = 'RAFT_ENGINE_REPAIR_RULE'
  readonly rule: string
  constructor(rule: string, detail: string) {
    super(`repair rule ${rule}: ${detail}`)
    this.rule = rule
  }
}

/**
 * No repair rule covers some holes (gaps in entry indexes), so the user must decide what to drop. The repair was not
 * applied.
 */
export class RaftLogRepairUnresolvedError extends StrataError {
  readonly code = 'RAFT_ENGINE_REPAIR_UNRESOLVED'
  readonly unresolvedCount: number
  constructor(unresolvedCount: number, first: string) {
    super(`${unresolvedCount} holes need a repair rule; first hole: ${first}`)
    this.unresolvedCount = unresolvedCount
  }
}

/** A file has changed since the repair was planned. The repair was not applied. */
export class RaftLogChangedError extends StrataError {
  readonly code = 'RAFT_ENGINE_LOG_CHANGED'
  readonly path: string
  constructor(path: string) {
    super(`${path} changed since the repair was planned`)
    this.path = path
  }
}

/**
 * The converted log does not have the same contents as its source. The converted log is left on disk for inspection.
 */
export class RaftLogConversionError extends StrataError {
  readonly code = 'RAFT_ENGINE_CONVERSION'
  readonly path: string
  constructor(path: string, detail: string) {
    super(`the converted log ${path} differs from its source: ${detail}`)
    this.path = path
  }
}
