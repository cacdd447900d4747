import { availableParallelism } from 'node:os'
import { connect } from '@stratakv/client/grpc'
import { sleep, systemClock } from '@stratakv/core'
import { ChildProgram } from './child-program.ts'
import { readIntegerOptions } from './integer-options.ts'
import { MachineCluster } from './machine-cluster.ts'
import { TestReporter } from './test-reporter.ts'

const { seconds } = readIntegerOptions('test:busy-pd', { seconds: { default: 600, min: 1 } })
const clock = systemClock()
const reporter = new TestReporter(console.log)
const cluster = await MachineCluster.create('', clock)
const announcements: string[] = []
for (const { process } of cluster.machines)
  process.options = {
    onLine: (line) => /is the PD leader|PD has no leader/.test(line) && announcements.push(`${process.name}: ${line}`),
    onUnexpectedExit: (error) => reporter.fail('cluster', error.message),
  }
await cluster.start()
const client = await connect({ pd: cluster.machines.map(({ pdAddress }) => pdAddress) })
if (announcements.splice(0).length === 0) reporter.fail('cluster', 'the first leader was not announced')

const busyCount = 4 * availableParallelism()
const busyLoop = `for (const end = Date.now() + ${1000 * seconds}; Date.now() < end; );`
for (let count = 0; count < busyCount; count++) new ChildProgram(process.execPath, ['-e', busyLoop])
let [timestampCount, slowestMs] = [0, 0]
for (const end = clock.now() + 1000 * seconds; clock.now() < end; await sleep(clock, 100)) {
  const startedAt = clock.now()
  await client.timestamp().then(
    () => timestampCount++,
    (error) => reporter.fail('timestamp', String(error)),
  )
  slowestMs = Math.max(slowestMs, clock.now() - startedAt)
}

const load = `${seconds} s with ${busyCount} busy processes; ${timestampCount} timestamps, the slowest in ${Math.round(slowestMs)} ms`
reporter[announcements.length === 0 ? 'pass' : 'fail']('PD keeps its leader', [load, ...announcements].join('\n'))
await cluster.remove()
console.log(reporter.summary())
// Exiting kills all child processes.
process.exit(reporter.exitCode)
