import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Credentials } from '@stratakv/conformance'
import type { Bench, BenchContext } from '../bench.ts'
import { rotateForRound } from '../rounds.ts'
import { buildDriver } from './driver.ts'
import { hasCommand } from './process.ts'
import { RoundResults } from './round-results.ts'
import { type SingleProcessServer, startStrata } from './servers.ts'

export const accessBench: Bench = {
  name: 'access',
  summary: 'the workloads of kv as a tenant under access control, against mutual TLS alone',
  hasSelectableCases: true,
  run,
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const [roundCount, durationMs, recordCount] = quick ? [1, 200, 500] : [12, 2000, 20_000]
  const common = { recordCount, valueBytes: 1024, durationMs, callerCount: 256, seed }
  report.begin({ ...common, roundCount })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-bench-access-'))
  try {
    const [driver, credentials] = [
      await buildDriver(directory),
      await Credentials.create(join(directory, 'tls'), ['app']),
    ]
    for (const operation of (['raw-get', 'raw-put', 'txn-rmw'] as const).filter(isSelected)) {
      const isRaw = operation !== 'txn-rmw'
      const servers: SingleProcessServer[] = []
      try {
        for (const impl of ['access-control', 'mutual-tls']) {
          const server = await startSecured(join(directory, operation, impl), credentials, impl, isRaw)
          servers.push(server)
          // A grant also splits the regions at the keyspace's boundaries, so the baseline needs it too.
          await credentials.grant([server.address], 'app', 'write', 'DEFAULT')
          await driver.drive(server, { ...common, operation: isRaw ? 'load' : 'txn-load', callerCount: 64 })
          await driver.drive(server, { ...common, operation, durationMs: 3 * durationMs })
        }
        const results = new RoundResults(servers)
        for (let round = 0; round < roundCount; round++)
          for (const server of rotateForRound(servers, round))
            await results.measure(driver, server, { ...common, operation })
        results.report(report, operation)
      } finally {
        for (const server of servers) await server.stop()
      }
    }
    report.note('Goal: at most 1.03 times the CPU time.')
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function startSecured(
  directory: string,
  credentials: Credentials,
  impl: string,
  isV2: boolean,
): Promise<SingleProcessServer> {
  const configPath = join(directory, 'config.toml')
  await mkdir(directory, { recursive: true })
  const security = credentials.config({ hasAccessControl: impl === 'access-control' })
  await writeFile(configPath, `[storage]\napi-version = ${isV2 ? 2 : 1}\n${security}`)
  const { caPath, certPath, keyPath } = credentials.of('app')
  const driverEnv = { TLS_CA: caPath, TLS_CERT: certPath, TLS_KEY: keyPath }
  return { ...(await startStrata(directory, { configPath })), impl, driverEnv, ...(isV2 && { apiVersion: 2 }) }
}
