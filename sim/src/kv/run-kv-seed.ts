import { inspect } from 'node:util'
import { GiB, KiB, randomBelow, type SeededRandom, seededRandom, silentLogger, sleep } from '@stratakv/core'
import type { OpenOptions } from '@stratakv/kv'
import { simulatedClock } from '@stratakv/testkit'
import { setLimits } from '../limits.ts'
import { pick } from '../pick.ts'
import { type SeedOptions, type SeedReport, stderrLogger } from '../run-seed.ts'
import { Application } from './application.ts'
import { type FaultContext, faults } from './faults.ts'
import { DocumentIndex } from './workload/document-index.ts'
import { ExpiringKeys } from './workload/expiring-keys.ts'
import type { Handle } from './workload/handle.ts'
import { Jobs } from './workload/jobs.ts'
import { PoisonJobs } from './workload/poison-jobs.ts'
import { Transfers } from './workload/transfers.ts'
import { WatchedCounters } from './workload/watched-counters.ts'
import type { KvWorkload } from './workload/workload.ts'
import { WriteOrder } from './workload/write-order.ts'
import { Machine } from './world/machine.ts'

const progressIntervalMs = 50
const faultFreeMs = 1000
const maxFaultGapMs = 2500
/** How long after the last fault a new call may still fail. */
const recoveryTimeoutMs = 15_000
const finalChecksTimeoutMs = 600_000

/**
 * Simulates the processes that share one directory. Incorrect behavior is reported as a violation, and ends the run.
 *
 * @param onProgress called regularly while simulated time advances
 * @throws Error for invalid options
 */
export async function runKvSeed(seed: number, options: SeedOptions, onProgress: () => void): Promise<SeedReport> {
  const random = seededRandom(seed)
  const faultNames = selectFaults(random.fork('schedule'), options)
  const processCount = pick(random, [1, 2, 2, 3])
  const openOptions = randomOpenOptions(random)
  // A cluster's seed may have run on this thread.
  setLimits({})

  const clock = simulatedClock()
  const machine = new Machine(clock, random.fork('disk'), options.log ? stderrLogger(clock.now) : silentLogger())
  machine.logger.info('settings', { processCount, options: inspect(openOptions, { breakLength: Infinity }) })
  const poisonJobs = new PoisonJobs()
  const workloads = [
    new WriteOrder(),
    new Transfers(),
    new WatchedCounters(),
    new ExpiringKeys(),
    new Jobs(),
    new DocumentIndex(),
    poisonJobs,
  ]
  const deps = { machine, random: random.fork('applications'), workloads, processCount }
  const applications = Array.from({ length: processCount }, () => new Application(deps, openOptions))

  let isFinished = false
  simulate({ machine, random: random.fork('faults'), applications, poisonJobs }, faultNames, workloads).then(
    () => {
      isFinished = true
    },
    (error) => machine.reportViolation(`the run did not finish: ${inspect(error)}`),
  )
  while (!isFinished && machine.violations.length === 0) {
    await clock.advance(progressIntervalMs)
    onProgress()
  }
  // An enabled store slows every promise of later seeds.
  machine.requestId.disable()

  return {
    seed,
    features: ['kv', `openers=${processCount}`],
    simulatedMs: Math.round(clock.now()),
    faults: new Map(faultNames.map((name) => [name, faultNames.filter((each) => each === name).length])),
    events: machine.events,
    calls: machine.calls,
    messageCount: machine.socketFile.messageCount,
    snapshotCount: 0,
    digest: machine.digest,
    violations: machine.violations,
  }
}

function selectFaults(random: SeededRandom, { fault, roundCount = 3 }: SeedOptions): string[] {
  const names = Object.keys(faults)
  if (fault !== undefined && !names.includes(fault))
    throw new Error(`unknown fault "${fault}"; with --kv, use one of ${names.join(', ')}`)
  return Array.from({ length: roundCount }, () => fault ?? pick(random, names))
}

function randomOpenOptions(random: SeededRandom): OpenOptions {
  return {
    config: {
      // The default depends on the host.
      'memory-usage-limit': GiB(1),
      // A new log file needs a descriptor.
      'raft-engine.target-file-size': pick(random, [KiB(16), KiB(256)]),
    },
    // An opener with modules checks each new owner before it sends calls.
    modules: randomBelow(random, 4) === 0 ? [{ name: 'custom', setup() {} }] : [],
  }
}

async function simulate(
  context: FaultContext,
  faultNames: readonly string[],
  workloads: readonly KvWorkload[],
): Promise<void> {
  const { machine, random, applications } = context
  await machine.waitFor('the first open', () => applications.every(({ handle }) => handle !== undefined))
  await sleep(machine.clock, faultFreeMs)

  machine.isHealthy = false
  for (const name of faultNames) {
    machine.logger.info(`fault: ${name}`)
    await faults[name]!(context)
    machine.logger.info(`fault has passed: ${name}`)
    await sleep(machine.clock, 1 + randomBelow(random, maxFaultGapMs))
  }

  const handles = await Promise.all(applications.map((application) => awaitRecovery(machine, application)))
  await machine.expectProgress('the final checks', checkAndClose(machine, handles, workloads), finalChecksTimeoutMs)
}

/** Stops the load, and waits until the application can write. */
async function awaitRecovery(machine: Machine, application: Application): Promise<Handle> {
  application.hasLoad = false
  await machine.waitFor(`close or open in process ${application.process.pid}`, () => application.handle !== undefined)

  const handle = application.handle!
  await awaitWritable(handle)
  await machine.waitFor(`the calls of ${handle.name}`, () => application.isIdle)
  return handle
}

function awaitWritable(handle: Handle): Promise<void> {
  const canWrite = async () => (await handle.call(() => handle.db.set(['probe', handle.name], 0))) === 'done'
  return handle.machine.waitFor(`a write of ${handle.name} to succeed`, canWrite, recoveryTimeoutMs)
}

/** Only the owner sweeps, so the owners close one by one, and the checks of progress are repeated for the others. */
async function checkAndClose(
  machine: Machine,
  handles: readonly Handle[],
  workloads: readonly KvWorkload[],
): Promise<void> {
  for (let open = handles; open.length > 0; open = open.filter(({ isOpen }) => isOpen)) {
    await Promise.all(open.map(awaitWritable))
    await sleep(machine.clock, faultFreeMs)
    machine.isHealthy = true
    machine.logger.info(`checking ${open.length} handles`)

    const steps = open.flatMap((handle) => workloads.map((workload) => workload.step(handle)))
    await machine.expectProgress('calls after the faults', Promise.all(steps))
    await Promise.all(open.flatMap((handle) => workloads.map((workload) => workload.checkProgress?.(handle))))

    const owner = open.find(({ process }) => process === machine.disk.owner)
    if (owner === undefined) throw new Error('no open handle owns the directory')
    if (open.length === 1) for (const workload of workloads) await workload.check?.(owner)

    // To the other processes, a takeover is a fault.
    machine.isHealthy = open.length === 1
    await machine.expectProgress(`${owner.name} to close`, owner.close())
  }
  if (machine.disk.owner !== undefined) machine.reportViolation('the directory is locked after the last close')
}
