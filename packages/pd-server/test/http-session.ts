import type { Peer, RegionHeartbeats, RegionOperator, StoreLabel } from '@stratakv/core'
import { pdHttp } from '@stratakv/pd-server/service'
import type { ScenarioArgument, ScenarioCommand } from '@stratakv/testkit/internal'
import { region, report, sampleDriver, stats, storeMeta } from './sample-driver.ts'

/**
 * Runs one scenario file: a PD with a simulated clock and a seeded RNG, and the commands listed in
 * testdata/http/README.md.
 */
export interface HttpSession {
  /** Executes one command, and returns what it prints. */
  run(command: ScenarioCommand): Promise<string>
  close(): Promise<void>
}

/** Longest simulated time that one request may take. */
const maxRequestMs = 120_000

export async function openHttpSession(): Promise<HttpSession> {
  const sample = await sampleDriver()
  const { clock } = sample
  const listening = new Map<number, RegionHeartbeats>()
  let commandsSent: string[] = []

  const listen = (storeId: number) => {
    const onOperator = (operator: RegionOperator) =>
      commandsSent.push(`store ${storeId}: region ${operator.regionId}: ${formatCommand(operator)}`)
    listening.set(storeId, sample.pd.openRegionHeartbeats(storeId, onOperator))
  }

  const request = async ({ name: method, arguments: [target], input }: ScenarioCommand) => {
    const { pathname, searchParams, search } = new URL(textOf(target), 'http://pd')
    const send = async () => pdHttp(sample.pd)({ method, path: pathname, query: searchParams, search, body: input })
    const response = await clock.settle(send(), maxRequestMs)
    return response === undefined ? 'not handled' : `${response.status}\n${response.body}`
  }

  const commands: Readonly<Record<string, (command: ScenarioCommand) => string | Promise<string>>> = {
    GET: request,
    POST: request,
    PUT: request,
    DELETE: request,
    PATCH: request,
    async store(command) {
      const [id, ...rest] = command.arguments
      const storeId = numberOf(id)
      const given = fieldsOf(rest)
      const labels = rest
        .filter(({ key }) => !storeFields.has(key))
        .map(({ key, values }): StoreLabel => ({ key, value: values[0] ?? '' }))
      const meta = storeMeta(storeId, { labels, version: given.text('version') ?? '6.1.0' })
      if (sample.pd.bootstrapped) await sample.pd.putStore(meta)
      else await sample.pd.bootstrap(meta, region(2, ['', ''], { stores: [storeId] }))
      await sample.pd.storeHeartbeat(stats(storeId))
      return ''
    },
    async heartbeat(command) {
      const [id, ...rest] = command.arguments
      const given = fieldsOf(rest)
      const defaults = stats(numberOf(id))
      await sample.pd.reportStore({
        ...defaults,
        capacityBytes: given.mebibytes('capacity-mib') ?? defaults.capacityBytes,
        availableBytes: given.mebibytes('available-mib') ?? defaults.availableBytes,
        isBusy: given.text('busy') === 'true',
        slowScore: given.number('slow-score') ?? 1,
        bytesWritten: given.number('bytes-written') ?? 0,
        keysWritten: given.number('keys-written') ?? 0,
        bytesRead: given.number('bytes-read') ?? 0,
        keysRead: given.number('keys-read') ?? 0,
      })
      return ''
    },
    region(command) {
      const [id, ...rest] = command.arguments
      const given = fieldsOf(rest)
      const stores = given.numbers('stores')
      const learners = given.numbers('learners')
      const plain = region(numberOf(id), [given.text('from') ?? '', given.text('to') ?? ''], {
        version: given.number('version') ?? 2,
        confVer: given.number('conf-ver') ?? 5,
        stores: [...stores, ...learners],
      })
      const peers = plain.peers.map(
        (peer): Peer => ({ ...peer, role: learners.includes(peer.storeId) ? 'learner' : 'voter' }),
      )
      const on = (name: string) => peers.filter(({ storeId }) => given.numbers(name).includes(storeId))
      const leader = peers.find(({ storeId }) => storeId === given.number('leader')) ?? peers[0]!
      sample.pd.reportRegion(
        report(
          { ...plain, peers },
          {
            leader,
            pendingPeers: on('pending'),
            downPeers: on('down').map((peer) => ({ peer, downSeconds: 3600 })),
            approximateSizeBytes: given.mebibytes('size-mib') ?? 10 * 2 ** 20,
            approximateKeyCount: given.number('keys') ?? 0,
            bytesWritten: given.number('bytes-written') ?? 0,
            keysWritten: given.number('keys-written') ?? 0,
            bytesRead: given.number('bytes-read') ?? 0,
            keysRead: given.number('keys-read') ?? 0,
            intervalStart: 0,
            intervalEnd: given.number('seconds') ?? 60,
          },
        ),
      )
      return ''
    },
    listen(command) {
      for (const id of command.arguments) listen(numberOf(id))
      return ''
    },
    steps() {
      const output = commandsSent.join('\n')
      commandsSent = []
      return output
    },
    async advance({ arguments: [span] }) {
      await clock.advance(millisecondsOf(textOf(span)))
      return ''
    },
    async restart() {
      const stores = [...listening.keys()]
      listening.clear()
      await sample.reopen()
      for (const id of stores) listen(id)
      return ''
    },
  }

  return {
    async run(command) {
      const execute = commands[command.name]
      if (execute === undefined) throw new Error(`there is no command ${command.name}`)
      const printed = await execute(command)
      // Let work that the command started, such as an operator waiting for an id, finish before the next command.
      await clock.advance(0)
      return printed
    },
    close: () => sample.pd.close(),
  }
}

/** Arguments of `store` that are not labels. */
const storeFields = new Set(['version'])

function textOf(argument: ScenarioArgument | undefined): string {
  if (argument === undefined) throw new Error('an argument is missing')
  return argument.values.length === 0 ? argument.key : `${argument.key}=${argument.values.join(',')}`
}

function numberOf(argument: ScenarioArgument | undefined): number {
  return parseInteger(textOf(argument))
}

function parseInteger(text: string): number {
  if (!/^\d+$/.test(text)) throw new Error(`${text} is not an integer`)
  return Number(text)
}

function fieldsOf(given: readonly ScenarioArgument[]) {
  const text = (name: string) => given.find(({ key }) => key === name)?.values[0]
  const number = (name: string) => {
    const value = text(name)
    return value === undefined ? undefined : parseInteger(value)
  }
  return {
    text,
    number,
    numbers: (name: string) => (given.find(({ key }) => key === name)?.values ?? []).map(parseInteger),
    mebibytes: (name: string) => {
      const value = number(name)
      return value === undefined ? undefined : value * 2 ** 20
    },
  }
}

const unitMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 } as const

function millisecondsOf(text: string): number {
  const [, count, unit] = /^(\d+)(ms|s|m|h)$/.exec(text) ?? []
  if (unit === undefined) throw new Error(`${text} is not a time such as 500ms, 10s, 5m or 1h`)
  return Number(count) * unitMs[unit as keyof typeof unitMs]
}

function formatCommand({ step }: RegionOperator): string {
  return JSON.stringify(step, (_key, value) => (value instanceof Uint8Array ? new TextDecoder().decode(value) : value))
}
