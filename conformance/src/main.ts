import { parseArgs } from 'node:util'
import { systemClock } from '@stratakv/core'
import { accessSuites } from './access-suites.ts'
import { apiVersionSuites } from './api-version-suites.ts'
import { buildPrograms, type Toolchain } from './client-programs.ts'
import { clientSuites, type Suite } from './client-suites.ts'
import { etcdClientSuite } from './etcd/clients.ts'
import { etcdDifferentialSuite } from './etcd/differential.ts'
import { filesystemSuites } from './filesystem-suites.ts'
import { forwardingSuites } from './forwarding.ts'
import { etcdToolchain, goToolchain } from './go-toolchain.ts'
import { javaToolchain } from './java-toolchain.ts'
import { killSuites } from './kill-loop.ts'
import { leaderKillSuites } from './leader-kills.ts'
import { machineKillSuites } from './machine-kills.ts'
import { opendalSuite } from './opendal-suite.ts'
import { pessimisticClusterSuites } from './pessimistic-cluster-suites.ts'
import { plannedRestartSuites } from './planned-restarts.ts'
import { pythonSuites, pythonToolchains } from './python-suites.ts'
import { raftEngineSuites } from './raft-engine/suite.ts'
import { raftEngineToolchain } from './raft-engine-toolchain.ts'
import { rollingRestartSuites } from './rolling-restarts.ts'
import { rustToolchain } from './rust-toolchain.ts'
import { staleReadSuites } from './stale-reads.ts'
import { TestReporter } from './test-reporter.ts'
import { ycsbSuites } from './ycsb.ts'

const suites: readonly Suite[] = [
  ...clientSuites,
  ...apiVersionSuites,
  ...accessSuites,
  opendalSuite,
  ...pythonSuites,
  ...filesystemSuites,
  ...pessimisticClusterSuites,
  ...staleReadSuites,
  ...ycsbSuites,
  ...killSuites,
  ...leaderKillSuites,
  ...forwardingSuites,
  ...machineKillSuites,
  ...rollingRestartSuites,
  ...plannedRestartSuites,
  ...raftEngineSuites,
  etcdClientSuite,
  etcdDifferentialSuite,
]

const toolchains: readonly Toolchain[] = [
  goToolchain,
  rustToolchain,
  javaToolchain,
  ...pythonToolchains,
  raftEngineToolchain,
  etcdToolchain,
]

/**
 * Number of suites that run concurrently with `--fast`. Concurrency helps because clients mostly wait for timeouts,
 * locks and restarts. Without `--fast`, suites run sequentially because they check latencies.
 */
const fastConcurrency = 2

const usage = `npm run test:clients -- [--fast | --long] [--only NAME]... [--seed N]
  --fast   the mode of the nightly suite: skips slow suites, such as the SIGKILL tests of the Rust and Java clients
           (which run by default), runs two suites at a time, and does not check latencies
  --long   100,000 records, a transactional run of more than 150 s, ten kills and ten rounds of restarts
  --seed   random seed of the raft-engine and etcd-differential suites; a failure prints it
  --only   ${suites.map((suite) => suite.name).join(', ')}`

async function main(args: string[]): Promise<number> {
  const { values } = parseArgs({
    args,
    options: {
      fast: { type: 'boolean' },
      long: { type: 'boolean' },
      only: { type: 'string', multiple: true },
      seed: { type: 'string' },
      help: { type: 'boolean' },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const only = values.only ?? []
  const seed = values.seed === undefined ? undefined : Number(values.seed)
  const usageError = validateArguments(only, seed, values.fast === true && values.long === true)
  if (usageError !== undefined) {
    console.error(usageError)
    console.error(usage)
    return 2
  }

  const clock = systemClock()
  const reporter = new TestReporter((line) => console.log(line))
  const selected = suites.filter(({ name, fastSkipReason }) =>
    only.length === 0 ? !(values.fast && fastSkipReason !== undefined) : only.includes(name),
  )
  const needed = toolchains.filter(({ language }) => selected.some(({ languages }) => languages.includes(language)))
  const built = await buildPrograms(reporter, needed)
  const runnable = selected.filter(({ languages }) => languages.every((language) => built.languages.has(language)))
  const runWorker = async (): Promise<void> => {
    for (let suite = runnable.shift(); suite !== undefined; suite = runnable.shift()) {
      const startedAt = clock.now()
      await suite.run({
        programs: built.programs,
        reporter,
        long: values.long === true,
        checksLatency: values.fast !== true,
        ...(seed === undefined ? {} : { seed }),
      })
      console.log(`     ${suite.name}: ${((clock.now() - startedAt) / 1000).toFixed(1)} s`)
    }
  }
  await Promise.all(Array.from({ length: values.fast ? fastConcurrency : 1 }, runWorker))
  if (values.fast && only.length === 0) {
    for (const { name, fastSkipReason } of suites)
      if (fastSkipReason !== undefined) console.log(`     ${name}: skipped by --fast: ${fastSkipReason}`)
  }
  console.log(reporter.summary())
  return reporter.exitCode
}

function validateArguments(
  only: readonly string[],
  seed: number | undefined,
  fastAndLong: boolean,
): string | undefined {
  const unknown = only.find((name) => suites.every((suite) => suite.name !== name))
  if (unknown !== undefined) return `unknown suite ${unknown}`
  if (fastAndLong) return '--fast and --long are mutually exclusive'
  if (seed !== undefined && !(Number.isSafeInteger(seed) && seed >= 0)) return '--seed must be a non-negative integer'
  return undefined
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error)
  return 1
})
