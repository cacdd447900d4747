import { buildGoTpc, ChildProgram, findTidbServer, ProgramFailedError, TidbServer, Tpcc } from '@stratakv/conformance'
import type { BenchContext } from '../bench.ts'
import type { DriverResult, Operation } from '../kv/driver.ts'
import { buildGoProgram } from '../kv/go-program.ts'
import { hasCommand } from '../kv/process.ts'
import { prepareSysbench, runSysbenchEvents } from '../tidb/sysbench.ts'
import { type Feature, features } from './variants.ts'

export const valueBytes = 256
export const callerCount = 32

/** A short period of load. */
export interface Slice {
  /** The number of transactions. */
  readonly count: number
  /** Offered transactions per second. Default: as many as the callers can make. */
  readonly ratePerSecond?: number
  readonly seed: number
}

export interface SliceResult {
  /** The transactions that were completed, which may be a few more or less than requested. */
  readonly count: number
  readonly seconds: number
  /** At an offered load, the latency of each transaction from its scheduled start. */
  readonly latenciesMs: readonly number[]
}

/** The client of one cluster, which has loaded its data. */
export interface Client extends AsyncDisposable {
  run(slice: Slice): Promise<SliceResult>
}

interface Target {
  readonly pdAddress: string
  readonly isApiV2: boolean
}

export interface Workload {
  readonly name: string
  /** The features that it turns off. */
  readonly features: readonly Feature[]
  /** False if it ignores `Slice.ratePerSecond`. Its latencies are then not comparable. */
  readonly canOfferLoad: boolean
  /** Returns why it cannot run, or undefined if it can. */
  findObstacle(context: BenchContext): Promise<string | undefined>
  connect(context: BenchContext, target: Target): Promise<Client>
}

/** The features that TiKV 6.1 claims to make writes faster. Each further one costs two clusters with TiDB per round. */
const sqlFeatures: readonly Feature[] = ['async-io', 'raft-engine', 'in-memory-locks', 'all']

const exitTimeoutMs = 10_000

export const rowCountOf = ({ quick }: BenchContext): number => (quick ? 500 : 10_000)

const needGo = async () => ((await hasCommand('go', 'version')) ? undefined : 'there is no `go` on this machine')
const needTidb = () => (findTidbServer() ? undefined : 'TIDB_SERVER is not set, and there is no `tidb-server` on PATH')

export const workloads: readonly Workload[] = [
  clientGo('txn-lock', features),
  // Its transactions are the smallest, so the log has the largest share in their cost.
  clientGo('txn-rmw', ['raft-engine']),
  {
    name: 'sysbench',
    features: sqlFeatures,
    canOfferLoad: true,
    findObstacle: async () =>
      needTidb() ??
      ((await hasCommand('sysbench', '--version')) ? undefined : 'there is no `sysbench` on this machine'),
    connect: (context, target) =>
      throughTidb(target, async ({ port }) => {
        const rowCount = rowCountOf(context)
        await prepareSysbench(port, rowCount, context.seed)
        return (slice) => runSysbenchEvents(port, { ...slice, script: 'oltp_write_only', rowCount })
      }),
  },
  {
    name: 'tpcc',
    features: sqlFeatures,
    canOfferLoad: false,
    findObstacle: async ({ quick }) =>
      needTidb() ?? (quick ? 'loading a warehouse takes too long for --quick' : await needGo()),
    connect: (_, target) =>
      throughTidb(target, async (tidb) => {
        const tpcc = new Tpcc(await buildGoTpc(), tidb)
        await tpcc.prepare()
        return async ({ count }) => ({ ...(await tpcc.run(count)), latenciesMs: [] })
      }),
  },
]

function clientGo(operation: Operation, measured: readonly Feature[]): Workload {
  return {
    name: operation,
    features: measured,
    canOfferLoad: true,
    findObstacle: needGo,
    async connect(context, target) {
      const driver = new InteractiveDriver(await buildGoProgram('.'), target, rowCountOf(context))
      await driver.run('txn-load', { count: 0, seed: context.seed })
      return { run: (slice) => driver.run(operation, slice), [Symbol.asyncDispose]: () => driver.stop() }
    },
  }
}

/** The Go driver, which keeps its connections and its region cache from one slice to the next. It exits on any error. */
class InteractiveDriver {
  readonly #program: ChildProgram
  readonly #errorLines: string[] = []
  #onResult: ((line: string) => void) | undefined

  constructor(binary: string, { pdAddress, isApiV2 }: Target, records: number) {
    const flags = { target: 'stratakv', address: pdAddress, v2: isApiV2, records, callers: callerCount }
    const args = Object.entries({ ...flags, 'value-size': valueBytes, interactive: true })
    this.#program = new ChildProgram(
      binary,
      args.map(([name, value]) => `-${name}=${value}`),
      {
        hasStdin: true,
        onLine: (line) => (line.startsWith('{') ? this.#onResult?.(line) : this.#errorLines.push(line)),
      },
    )
  }

  /** Calls must not overlap. */
  async run(operation: Operation, slice: Slice): Promise<SliceResult> {
    const line = await new Promise<string>((resolve, reject) => {
      this.#onResult = resolve
      const onExit = () => reject(new ProgramFailedError(this.#program.command, this.#errorLines.join('\n')))
      this.#program.exited.then(onExit, reject)
      this.#program.writeLine(JSON.stringify({ operation, ...slice }))
    })
    const { operations, opsPerSecond, latenciesMs }: DriverResult & Pick<SliceResult, 'latenciesMs'> = JSON.parse(line)
    return { count: operations, seconds: operations / opsPerSecond, latenciesMs }
  }

  async stop(): Promise<void> {
    await this.#program.stop('SIGTERM', exitTimeoutMs)
  }
}

async function throughTidb({ pdAddress }: Target, load: (tidb: TidbServer) => Promise<Client['run']>): Promise<Client> {
  const tidb = await TidbServer.start({ binary: findTidbServer()!, pdAddress })
  try {
    // An automatic analysis would take CPU time from the cluster whose turn it is.
    await (await tidb.connect()).execute('SET GLOBAL tidb_enable_auto_analyze = OFF')
    return { run: await load(tidb), [Symbol.asyncDispose]: () => tidb.remove() }
  } catch (error) {
    await tidb.remove()
    throw error
  }
}
