import { is } from '@stratakv/core/internal'

/** The severity of a message to a {@link RaftLogger}. */
export type RaftLogLevel = 'debug' | 'info' | 'warn' | 'error'

/** Receives a node's log lines. The text of a line is built only if `isEnabled` allows its level. */
export interface RaftLogger {
  isEnabled(level: RaftLogLevel): boolean
  log(level: RaftLogLevel, text: string): void
}

export const noopRaftLogger: RaftLogger = {
  isEnabled: () => false,
  log: () => {},
}

export const raftLoggerCheck = is.implementing('RaftLogger', 'isEnabled', 'log')
