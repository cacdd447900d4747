import { type Clock, emptyBytes, isPromise, ServerIsBusyError } from '@stratakv/core'
import { type CommandName, tikvMethods } from '@stratakv/proto'
import { Deadlines } from '@stratakv/storage'
import type { AnyCommand } from './commands.ts'
import { regionErrorToMessage } from './region-error-message.ts'

/** Only commands that write nothing may be listed, because a region error promises that a request had no effect. */
const readCommands: ReadonlySet<CommandName> = new Set<CommandName>([
  'kvGet',
  'kvBatchGet',
  'kvScan',
  'kvScanLock',
  'rawGet',
  'rawBatchGet',
  'rawGetKeyTTL',
  'rawScan',
  'rawBatchScan',
  'rawChecksum',
  'readIndex',
])

/**
 * Returns a function that makes a read command respond with `ServerIsBusy` at its `max_execution_duration_ms`. The read
 * keeps its snapshot and its memory until it ends, because a call into the engine cannot be interrupted.
 */
export function readDeadlines(clock: Clock): (name: CommandName, command: AnyCommand) => AnyCommand {
  const deadlines = new Deadlines(clock)
  return (name, command) => {
    if (!readCommands.has(name)) return command
    const expiredResponse = () => ({
      ...tikvMethods[name].response.decode(emptyBytes),
      regionError: regionErrorToMessage(new ServerIsBusyError('deadline is exceeded')),
    })
    return (request, call) => {
      const response = command(request, call)
      const limitMs = request.context?.maxExecutionDurationMs
      if (!isPromise(response) || !limitMs) return response
      return new Promise((resolve, reject) => {
        const timer = deadlines.at(clock.now() + limitMs, () => resolve(expiredResponse()))
        response.then(resolve, reject).then(timer.cancel)
      })
    }
  }
}
