import { type DoctorReport, type Finding, inspectCluster, inspectDataDirectory } from '@stratakv/admin'
import { InvalidArgumentError, StrataError, silentLogger, systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { configSchema } from '@stratakv/server'
import { findRocksdbFailure, isEmptyOrMissing, lockDirectory, openNodeFileSystem } from '@stratakv/server/internal'
import { kernelVariant } from '@stratakv/wasm/internal'
import { Command } from 'commander'
import { parseEndpoints } from './backup-flags.ts'
import { formatImplementation, type Implementations } from './implementation-lines.ts'
import { ProgressLine } from './progress-line.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { listStores, readMachineState } from './supervisor/machine-directory.ts'
import { storeDirectory } from './supervisor/store-configs.ts'

interface DoctorFlags extends SecurityFlags {
  readonly pd?: string
  readonly dataDir?: string
  readonly repair?: boolean
  readonly json?: boolean
  readonly scratch?: string
}

/** Exit codes. Scripts depend on them, so they must not change. */
const doctorExitCodes = { healthy: 0, findings: 1, failed: 2 } as const

/** `stratakv doctor` examines the data directory of a node that is not running. */
export function doctorCommand(): Command {
  return new Command('doctor')
    .description(
      'Check the data directory of a stopped node, and optionally repair it. With --pd, check a running cluster.',
    )
    .option('-s, --data-dir <dir>', 'the data directory (default: ./stratakv-data)')
    .option('--pd <host:port,...>', 'check this cluster; a data directory is then checked only with --data-dir')
    .option('--ca-path <file>', 'CA certificate file for TLS, with --pd')
    .option('--cert-path <file>', 'client certificate file for mutual TLS, with --pd')
    .option('--key-path <file>', 'private key file of the client certificate, with --pd')
    .option('--repair', 'back up the affected files, repair them, and check the directory again')
    .option('--json', 'print the result as one JSON object')
    .option('--scratch <dir>', 'directory for temporary copies of the logs (default: the system temporary directory)')
    .addHelpText(
      'after',
      '\nExit codes: 0 healthy; 1 warnings or errors found; 2 the directory cannot be checked (in use, written by a newer\nversion, not a data directory, or unreadable). Nothing is modified without --repair.\n',
    )
    .action(runDoctor)
}

async function runDoctor(flags: DoctorFlags): Promise<void> {
  const directory = flags.dataDir ?? configSchema().complete()['storage.data-dir']
  const progressLine = new ProgressLine(process.stderr, systemClock())
  try {
    const security = toSecurityOptions(flags)
    const pd = flags.pd === undefined ? undefined : { endpoints: parseEndpoints(flags.pd), security }
    if (pd === undefined && security !== undefined) throw new InvalidArgumentError('the TLS flags', 'need --pd')

    if (pd !== undefined && flags.dataDir === undefined) {
      if (flags.repair || flags.scratch) throw new InvalidArgumentError('--repair and --scratch', 'need --data-dir')
      const findings = await inspectCluster(pd)
      const lines = flags.json
        ? [JSON.stringify({ findings })]
        : [...findings.flatMap(formatFinding), formatSummary(findings)]
      process.stdout.write(`${lines.join('\n')}\n`)
      process.exitCode = exitCodeOf(findings)
      return
    }

    const platform = await probePlatform(directory)
    // This is printed first, because it also helps if there is no directory that can be checked.
    if (!flags.json) process.stdout.write(formatPlatform(platform))

    const inspect = async (path: string, pdDirectory?: string): Promise<DoctorReport> => {
      const inspected = await inspectDataDirectory(path, {
        pdDirectory,
        repair: flags.repair,
        tempDirectory: flags.scratch,
        onProgress: ({ phase, done, total }) =>
          progressLine.show(
            phase === 'records'
              ? `records: ${done} checked`
              : `files: ${total === 0 ? 100 : Math.floor((100 * done) / total!)}% checked`,
          ),
      })
      progressLine.end()
      const clusterFindings = pd === undefined ? uncheckedCluster(inspected) : await inspectCluster(pd, inspected.facts)
      return { ...inspected, findings: [...inspected.findings, ...clusterFindings] }
    }

    const report = (await inspectMachine(directory, inspect)) ?? (await inspect(directory))
    process.stdout.write(`${flags.json ? formatDoctorJson({ ...report, platform }) : formatDoctorReport(report)}\n`)
    process.exitCode = exitCodeOf(report.findings)
  } catch (error) {
    progressLine.end()
    if (flags.json) {
      const [code, message] = error instanceof StrataError ? [error.code, error.message] : ['UNEXPECTED', String(error)]
      process.stdout.write(`${JSON.stringify({ directory, error: { code, message } })}\n`)
    }
    const text = error instanceof StrataError ? error.message : error instanceof Error ? error.stack : String(error)
    process.stderr.write(`error: ${text}\n`)
    process.exitCode = doctorExitCodes.failed
  }
}

/** What a new node with the default config would use on this machine. */
async function probePlatform(directory: string): Promise<Implementations> {
  const failure = await findRocksdbFailure(directory)
  const fileSystem = await openNodeFileSystem('auto', { logger: silentLogger() })
  await fileSystem.close()
  return {
    engine: failure
      ? { name: 'sqlite', fallbackReason: `RocksDB cannot load: ${failure.reason}` }
      : { name: 'rocksdb' },
    fileIo: fileSystem.implementation,
    kernels: kernelVariant(),
  }
}

function formatPlatform({ engine, fileIo, kernels }: Implementations): string {
  return `defaults on ${process.platform}-${process.arch} with Node.js ${process.versions.node}
  engine    ${formatImplementation(engine)}
  file I/O  ${formatImplementation(fileIo)}
  kernels   ${formatImplementation(kernels)}

`
}

interface MachineReport {
  readonly directory: string
  /** The findings of all stores, and one for each missing store. */
  readonly findings: readonly Finding[]
  readonly stores: readonly DoctorReport[]
}

/** Returns `undefined` unless `directory` is that of `stratakv server --stores`. */
async function inspectMachine(
  directory: string,
  inspect: (path: string, pdDirectory?: string) => Promise<DoctorReport>,
): Promise<MachineReport | undefined> {
  const state = await readMachineState(directory)
  if (state === undefined) return undefined

  const fs = createNodeFileSystem()
  const lock = await lockDirectory(fs, directory)
  try {
    const numbers = await listStores(directory)
    const missing = Array.from({ length: state.storeCount }, (_, index) => index + 1)
      .filter((number) => !numbers.includes(number))
      .map(
        (number): Finding => ({
          severity: 'error',
          code: 'DIRECTORY_MISSING',
          location: storeDirectory(directory, number),
          detail: 'the directory of a store is missing',
          advice: 'restore it, or first remove its store from PD and then create an empty directory in its place',
        }),
      )

    const stores: DoctorReport[] = []
    for (const path of numbers.map((number) => storeDirectory(directory, number)))
      if (!(await isEmptyOrMissing(fs, path)))
        stores.push(await inspect(path, state.hasPd ? `${directory}/pd` : undefined))

    // Each store repeats the findings about PD and the cluster.
    const all = [...missing, ...stores.flatMap((store) => store.findings)]
    return { directory, findings: [...new Map(all.map((each) => [JSON.stringify(each), each])).values()], stores }
  } finally {
    await lock.release()
  }
}

function exitCodeOf(findings: readonly Finding[]): number {
  return findings.every(({ severity }) => severity === 'info') ? doctorExitCodes.healthy : doctorExitCodes.findings
}

/** Intact files do not make a node healthy if it depends on other nodes. */
function uncheckedCluster({ facts }: DoctorReport): Finding[] {
  if (!facts.needsOtherNodes) return []
  const detail = "this node needs PD and other stores, which may have been lost even if this node's files are intact"
  const advice = 'check them with --pd. If they are lost, see docs/guides/recovery.md'
  return [{ severity: 'info', code: 'NOT_CHECKED', location: 'the cluster', detail, advice }]
}

/** Formats the report as JSON. 64-bit IDs become decimal strings. */
function formatDoctorJson(report: object): string {
  return JSON.stringify(report, (_, value) => (typeof value === 'bigint' ? value.toString() : value))
}

function formatDoctorReport(report: DoctorReport | MachineReport): string {
  const { findings } = report
  const stores = 'stores' in report ? report.stores : [report]
  return [...stores.flatMap(formatStore), ...findings.flatMap(formatFinding), formatSummary(findings)].join('\n')
}

function formatStore({ directory, repairs, facts }: DoctorReport): string[] {
  const { records, clusterIds } = facts
  return [
    `${directory}`,
    `  format    ${facts.format ?? 'unknown'}${facts.lastOpenedBy === undefined ? '' : `, last opened by ${facts.lastOpenedBy}`}`,
    `  engine    ${facts.engine ?? 'unknown'}`,
    `  cluster   ${clusterIds.kv ?? clusterIds.pd ?? clusterIds.marker ?? 'unknown'}`,
    `  store     ${facts.storeId ?? 'unknown'}, ${facts.regionCount ?? 'unknown'} regions`,
    `  records   ${records === undefined ? 'not checked' : `${records.locks} locks, ${records.writes} write records, ${records.values} values`}`,
    '',
    ...repairs.map((repair) => `repaired: ${repair}`),
  ]
}

function formatFinding({ severity, code, location, detail, advice, command }: Finding): string[] {
  const commandLines = command === undefined ? [] : [`  command: ${command}`]
  return [`${severity}: ${code} ${location}`, `  ${detail}`, `  advice: ${advice}`, ...commandLines, '']
}

function formatSummary(findings: readonly Finding[]): string {
  const count = (severity: Finding['severity']) => findings.filter((finding) => finding.severity === severity).length
  const [errors, warnings] = [count('error'), count('warning')]
  const unchecked = findings.filter(({ code }) => code === 'NOT_CHECKED').map(({ location }) => location)
  const counts = `${errors} errors, ${warnings} warnings`
  if (unchecked.length > 0) return `${counts}; not checked: ${unchecked.join(', ')}`
  return errors + warnings === 0 ? 'healthy' : counts
}
