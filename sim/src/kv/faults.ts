import { randomBelow, type SeededRandom, sleep } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Application } from './application.ts'
import type { PoisonJobs } from './workload/poison-jobs.ts'
import type { Machine } from './world/machine.ts'

const maxFaultMs = 4000
/** Longer than the retries of a call, and than any timeout of a takeover. */
const longFaultMs = 70_000

export interface FaultContext {
  readonly machine: Machine
  readonly random: SeededRandom
  readonly applications: readonly Application[]
  readonly poisonJobs: PoisonJobs
}

/** Injects a fault, and resolves when it has passed. */
type Fault = (context: FaultContext) => Promise<void>

export const faults: Readonly<Record<string, Fault>> = {
  kill,
  'close and reopen': reopen,
  'poison job': ({ poisonJobs, machine }) => poisonJobs.inject(machine),
  'low disk space': (context) => limitSpace(context, 'low'),
  ENOSPC: (context) => limitSpace(context, 'full'),

  async 'disk fills up'(context) {
    for (const space of ['low', 'full', 'low'] as const) await limitSpace(context, space)
  },

  async EIO(context) {
    const { disk } = context.machine
    disk.errorRate = pick(context.random, [0.01, 0.1, 1])
    await holdDiskFault(context)
    disk.errorRate = 0
  },

  async EMFILE(context) {
    const { random, applications } = context
    const victims = randomBelow(random, 2) === 0 ? applications : [pickVictim(context)]
    const rate = pick(random, [0.2, 1, 1])

    for (const { process } of victims) process.descriptorErrorRate = rate
    await holdDiskFault(context)
    for (const { process } of victims) process.descriptorErrorRate = 0
  },

  /** The other faults rarely hit the socket of a new owner and spare all its files. */
  async 'listen error'(context) {
    const { socketFile, disk } = context.machine
    // A new opener takes any error but a lack of resources to mean that the file system has no sockets.
    socketFile.listenError = pick(context.random, ['EMFILE', 'ENOSPC'])
    disk.owner?.kill()
    await hold(context)
    socketFile.listenError = undefined
  },

  async pause(context) {
    const { scheduler } = pickVictim(context).process
    scheduler.pause()
    await hold(context)
    scheduler.resume()
  },
}

async function kill(context: FaultContext): Promise<void> {
  pickVictim(context).process.kill()
  if (randomBelow(context.random, 3) > 0) return

  // The next kill hits the takeover.
  await sleep(context.machine.clock, randomBelow(context.random, 60))
  pickVictim(context).process.kill()
}

async function reopen(context: FaultContext): Promise<void> {
  const victim = pickVictim(context)
  victim.process.clock.immediate(() => void victim.reopen())
}

async function limitSpace(context: FaultContext, space: 'low' | 'full'): Promise<void> {
  context.machine.disk.space = space
  await holdDiskFault(context)
  context.machine.disk.space = 'free'
}

/** Prefers the owner. */
function pickVictim({ machine, random, applications }: FaultContext): Application {
  const owner = applications.find(({ process }) => process === machine.disk.owner)
  const victim = owner !== undefined && randomBelow(random, 2) === 0 ? owner : pick(random, applications)
  machine.logger.info(`the victim is process ${victim.process.pid}`)
  return victim
}

/** Sometimes a process is killed or closes its database while the disk is failing. */
async function holdDiskFault(context: FaultContext): Promise<void> {
  const { machine, random } = context
  if (randomBelow(random, 3) === 0) {
    await sleep(machine.clock, randomBelow(random, 1000))
    await pick(random, [kill, reopen])(context)
  }
  await hold(context)
}

/** Waits for the duration of a fault. Most of a long one has no new calls, to save CPU time. */
async function hold({ machine, random, applications }: FaultContext): Promise<void> {
  await sleep(machine.clock, randomBelow(random, maxFaultMs))
  if (randomBelow(random, 10) > 0) return

  machine.count('long faults')
  for (const application of applications) application.hasLoad = false
  await sleep(machine.clock, longFaultMs)
  for (const application of applications) application.hasLoad = true
}
