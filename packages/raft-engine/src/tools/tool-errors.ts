import { RaftEngineError } from '../raft-engine-error.ts'

export function raftLogRepairRuleError(rule: string, detail: string): RaftEngineError {
  return new RaftEngineError('RAFT_ENGINE_REPAIR_RULE', `repair rule ${rule}: ${detail}`)
}

export function raftLogChangedError(path: string): RaftEngineError {
  return new RaftEngineError('RAFT_ENGINE_LOG_CHANGED', `${path} changed since the repair was planned`)
}

export function raftLogConversionError(path: string, detail: string): RaftEngineError {
  return new RaftEngineError('RAFT_ENGINE_CONVERSION', `the converted log ${path} differs from its source: ${detail}`)
}
