import { equalBytes, InvalidArgumentError, isPromise, systemClock, systemRandom } from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { AppliedHistory } from './applied-history.ts'
import { DurableRaftStorage, identityShape } from './durable-storage.ts'
import type { Replica, ReplicaDeps, ReplicaOptions, StateMachine } from './replica.ts'
import { ReplicaDriver } from './replica-driver.ts'

const depsCheck = is.object<ReplicaDeps<unknown>>({
  log: is.raftLogEngine,
  machine: is.implementing('StateMachine', 'apply', 'snapshot', 'restore'),
  send: is.function,
  onError: is.function,
  onWarning: is.function,
  clock: is.optional(is.clock),
  random: is.optional(is.random),
})
const optionsCheck = is.object<ReplicaOptions>({
  ...identityShape,
  heartbeatIntervalMs: is.optional(is.integer(1)),
  timeoutMs: is.optional(is.integer(1)),
  snapshotEntryCount: is.optional(is.integer(1)),
})

/**
 * Starts one replica of a replicated state machine with fixed members. It ticks a Raft node, persists its log, takes and
 * installs snapshots, and matches results to calls. The application supplies the state machine and the transport.
 *
 * The state machine catches up in the background, so read it only through {@link Replica.read}.
 *
 * @throws RAFT_STORAGE_MISMATCH if the log was created with another `id` or other `voters`
 * @throws InvalidArgumentError, RaftLogCorruptionError
 * @example
 * ```ts
 * import { createMemoryRaftLog } from '@stratakv/memory'
 * import { startReplica } from '@stratakv/raft/replica'
 *
 * let count = 0
 * const replica = await startReplica(
 *   {
 *     log: createMemoryRaftLog(),
 *     machine: {
 *       apply: ([amount = 0]) => (count += amount),
 *       snapshot: () => new TextEncoder().encode(String(count)),
 *       restore: (data) => (count = Number(new TextDecoder().decode(data))),
 *     },
 *     send: (to, body) => fetch(`http://node-${to}/raft`, { method: 'POST', body }),
 *     onError: console.error,
 *     onWarning: console.warn,
 *   },
 *   { id: 1, voters: [1] },
 * )
 * await replica.propose(Uint8Array.of(5))
 * console.log(await replica.read(() => count)) // 5
 * await replica.close()
 * ```
 */
export async function startReplica<Result>(
  deps: ReplicaDeps<Result>,
  options: ReplicaOptions,
): Promise<Replica<Result>> {
  checkArgument('deps', deps, depsCheck)
  checkArgument('options', options, optionsCheck)
  const { log, send, onError, onWarning, clock = systemClock(), random = systemRandom() } = deps
  const { id, voters, regionId = 1, heartbeatIntervalMs = 100, snapshotEntryCount = 10_000 } = options
  const { timeoutMs = 50 * heartbeatIntervalMs } = options
  if (voters.length === 0) throw new InvalidArgumentError('options.voters', 'must not be empty')

  const machine = guardMachine(deps.machine)
  const storage = await DurableRaftStorage.open(log, {
    id,
    voters,
    regionId,
    initialData: AppliedHistory.initialData(machine.snapshot()),
  })
  const replica = new ReplicaDriver(
    storage,
    { log, machine, send, onError, onWarning, clock, random },
    { id, voters, regionId, heartbeatIntervalMs, timeoutMs, snapshotEntryCount },
  )
  await replica.replay()
  return replica
}

/** Keeps the application's code away from the log's bytes, and checks what it returns. */
function guardMachine<Result>(machine: StateMachine<Result>): StateMachine<Result> {
  function checkSynchronous<Value>(method: string, value: Value): Value {
    if (isPromise(value)) throw new InvalidArgumentError(`deps.machine.${method}`, 'must not return a promise')
    return value
  }
  function snapshot(): Uint8Array {
    const data = machine.snapshot()
    checkBytes('the result of deps.machine.snapshot', data)
    return data
  }
  return {
    snapshot,
    apply: (command) => checkSynchronous('apply', machine.apply(new Uint8Array(command))),
    restore(data) {
      checkSynchronous('restore', machine.restore(new Uint8Array(data)))
      // Otherwise a replica that has restored a snapshot would differ from the others for good.
      if (!equalBytes(snapshot(), data))
        throw new InvalidArgumentError(
          'deps.machine.restore',
          'must replace the whole state, so that snapshot() then returns the same bytes',
        )
    },
  }
}
