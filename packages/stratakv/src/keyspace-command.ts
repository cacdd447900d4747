import { deleteKeyspace } from '@stratakv/admin'
import { type KeyspaceResponse, listKeyspaces } from '@stratakv/client/internal/pd-http'
import { fetchKeyspaceSize, PdHttpClient, type PdStores } from '@stratakv/client/pd-http'
import { grantRecords, keyspaceLimitKeys } from '@stratakv/cluster-records'
import { KiB } from '@stratakv/core'
import { Command } from 'commander'
import { AccessCluster } from './access-cluster.ts'
import { defaultPdAddress, parseEndpoints, parseSizeFlag } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { keyspaceCounts } from './keyspace-usage.ts'
import { type ConfirmationFlags, confirmPlan, withConfirmationFlags } from './recover/confirmation.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { formatTable } from './table-format.ts'
import { fetchMetrics } from './top/cluster-sample.ts'
import { formatBytes } from './top/top-render.ts'

interface KeyspaceFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
}

const limitKeysByFlag = {
  size: keyspaceLimitKeys.sizeBytes,
  read: keyspaceLimitKeys.readBytesPerSecond,
  write: keyspaceLimitKeys.writeBytesPerSecond,
}
type LimitFlags = Partial<Record<keyof typeof limitKeysByFlag, string>>
const limitRange = { min: KiB(1), max: 2 ** 52 }

const stateCommands = [
  ['enable', 'ENABLED', 'Enable a disabled keyspace.'],
  ['disable', 'DISABLED', 'Reject the reads and writes of a keyspace, also from connected clients.'],
  ['archive', 'ARCHIVED', 'Archive a disabled keyspace. This cannot be undone, and does not delete its data.'],
] as const

/** `stratakv keyspace` lists and manages the keyspaces of a cluster. */
export function keyspaceCommand(): Command {
  const keyspace = new Command('keyspace')
    .description('Manage keyspaces, which partition an API V2 cluster between applications.')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option('--json', 'print JSON')
  const createSubcommand = (name: string, description: string) =>
    new Command(name).description(description).configureHelp({ showGlobalOptions: true })

  keyspace.addCommand(
    createSubcommand('list', 'List all keyspaces.').action((_, command: Command) =>
      runAndPrint(command, async (pd) => listKeyspaces(pd)),
    ),
  )

  keyspace.addCommand(
    createSubcommand('create', 'Create a keyspace.')
      .argument('<name>', 'up to 20 letters, digits, - and _')
      .argument('[key=value...]', 'config entries, for use by your own tools')
      .action((name: string, entries: string[], _, command: Command) =>
        runAndPrint(command, async (pd) => [
          await pd.callV2<KeyspaceResponse>('POST', '/keyspaces', { name, config: parseConfigEntries(entries) }),
        ]),
      ),
  )

  keyspace.addCommand(
    createSubcommand('config', 'Change the config of a keyspace.')
      .argument('<name>', 'name of the keyspace')
      .argument('<key=value...>', 'new values; `key=` removes the entry')
      .action((name: string, entries: string[], _, command: Command) =>
        runAndPrint(command, async (pd) => {
          const changes = Object.entries(parseConfigEntries(entries)).map(([key, value]) => [
            key,
            value === '' ? null : value,
          ])
          return [
            await pd.callV2<KeyspaceResponse>('PATCH', keyspacePath(name, 'config'), {
              config: Object.fromEntries(changes),
            }),
          ]
        }),
      ),
  )

  keyspace.addCommand(
    createSubcommand(
      'usage',
      'Show the size and limits of each keyspace, and its traffic since the stores started.',
    ).action((_, command: Command) => withErrorReporting(() => printUsage(command.optsWithGlobals()))),
  )

  keyspace.addCommand(
    createSubcommand('limit', 'Set limits of a keyspace. `none` removes one. They apply within 2 s.')
      .argument('<name>', 'name of the keyspace')
      .option('--size <size>', 'quota for one replica of its data, such as 10GiB')
      .option('--read <size>', 'bytes per second that it may read from each store')
      .option('--write <size>', 'bytes per second that it may write to each store')
      .action((name: string, flags: LimitFlags, command: Command) =>
        runAndPrint(command, async (pd) => [
          await pd.callV2<KeyspaceResponse>('PATCH', keyspacePath(name, 'config'), { config: parseLimits(flags) }),
        ]),
      ),
  )

  keyspace.addCommand(
    withConfirmationFlags(
      createSubcommand('delete', 'Delete a keyspace with its data and grants, or resume that. Asks first.'),
    )
      .argument('<name>', 'name of the keyspace')
      .action((name: string, _, command: Command) =>
        withErrorReporting(() => runDelete(name, command.optsWithGlobals())),
      ),
  )

  keyspace.addCommand(
    createSubcommand(
      'tombstone',
      'DELETE the data of an archived keyspace, and mark it as removed. Its name and ID are never reused.',
    )
      .argument('<name>', 'name of the keyspace')
      .action((name: string, _, command: Command) =>
        runAndPrint(command, async (pd) => {
          const { state } = await pd.callV2<KeyspaceResponse>('GET', keyspacePath(name))
          if (state === 'ARCHIVED') await deleteKeyspace(toCluster(command.optsWithGlobals()), name)
          // In any other state, PD explains why it cannot become a tombstone.
          return [await pd.callV2<KeyspaceResponse>('PUT', keyspacePath(name, 'state'), { state: 'TOMBSTONE' })]
        }),
      ),
  )

  for (const [command, state, description] of stateCommands) {
    keyspace.addCommand(
      createSubcommand(command, description)
        .argument('<name>', 'name of the keyspace')
        .action((name: string, _, command: Command) =>
          runAndPrint(command, async (pd) => [
            await pd.callV2<KeyspaceResponse>('PUT', keyspacePath(name, 'state'), { state }),
          ]),
        ),
    )
  }
  return keyspace
}

/** Runs a request, and prints the keyspaces that it returns. */
function runAndPrint(
  command: Command,
  request: (pd: PdHttpClient) => Promise<readonly KeyspaceResponse[]>,
): Promise<void> {
  return withErrorReporting(async () => {
    const flags = command.optsWithGlobals<KeyspaceFlags>()
    const keyspaces = await request(new PdHttpClient(toCluster(flags)))
    process.stdout.write(flags.json ? `${JSON.stringify(keyspaces, undefined, 2)}\n` : formatKeyspaces(keyspaces))
  })
}

function toCluster(flags: KeyspaceFlags) {
  return { endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }
}

/** @throws STRATAKV_FLAG_VALUE */
function parseLimits(flags: LimitFlags): Record<string, string | null> {
  const entries = Object.entries(limitKeysByFlag).flatMap(([flag, key]) => {
    const text = flags[flag as keyof LimitFlags]
    if (text === undefined) return []
    return [[key, text === 'none' ? null : `${parseSizeFlag(`--${flag}`, text, limitRange)}`] as const]
  })
  if (entries.length === 0)
    throw new CommandError('STRATAKV_FLAG_VALUE', 'pass at least one of --size, --read and --write')
  return Object.fromEntries(entries)
}

async function printUsage(flags: KeyspaceFlags): Promise<void> {
  const cluster = toCluster(flags)
  const pd = new PdHttpClient(cluster)
  const { stores } = await pd.get<PdStores>('/stores')
  const metricsByStore = (stores ?? []).map(async ({ store }) => {
    const metrics = await fetchMetrics(store.status_address ?? '', cluster.security, undefined)
    if (typeof metrics !== 'string') return metrics
    process.stderr.write(`warning: the traffic of store ${store.id} is missing: ${metrics}\n`)
    return []
  })
  const samples = (await Promise.all(metricsByStore)).flat()

  const keyspaces = (await listKeyspaces(pd)).filter(({ state }) => state !== 'TOMBSTONE')
  const rows = []
  for (const { id, name, config } of [...keyspaces, { id: 'tidb', name: '(TiDB)', config: undefined } as const]) {
    const limits = Object.entries(limitKeysByFlag).flatMap(([flag, key]) =>
      config?.[key] ? [[flag, Number(config[key])] as const] : [],
    )
    rows.push({
      name,
      sizeBytes: await fetchKeyspaceSize(pd, id),
      ...keyspaceCounts(samples, name),
      limits: Object.fromEntries(limits),
    })
  }

  const cells = rows.map((row) => [
    row.name,
    formatBytes(row.sizeBytes),
    `${row.requests}`,
    formatBytes(row.readBytes),
    formatBytes(row.writtenBytes),
    `${row.rejections}`,
    Object.entries(row.limits)
      .map(([flag, bytes]) => `${flag} ${formatBytes(bytes)}${flag === 'size' ? '' : '/s'}`)
      .join(', '),
  ])
  const table = formatTable(['NAME', 'SIZE', 'REQUESTS', 'READ', 'WRITTEN', 'REJECTED', 'LIMITS'], cells)
  process.stdout.write(`${flags.json ? JSON.stringify(rows, undefined, 2) : table.join('\n')}\n`)
}

async function runDelete(name: string, flags: KeyspaceFlags & ConfirmationFlags): Promise<void> {
  const cluster = toCluster(flags)
  const pd = new PdHttpClient(cluster)
  const { id } = await pd.callV2<KeyspaceResponse>('GET', keyspacePath(name))
  if (id === 0) throw new CommandError('STRATAKV_FLAG_VALUE', 'the keyspace DEFAULT cannot be deleted')

  await using access = new AccessCluster(cluster.endpoints, cluster.security)
  const findGrantees = async () =>
    [...(await access.policy()).grants].flatMap(([identity, text]) =>
      grantRecords.tryDecode(text)?.some(({ keyspace }) => keyspace?.id === id) ? [identity] : [],
    )
  const plan = {
    changes: [
      `Keyspace ${name} stops serving, and its open transactions are aborted. Its name and ID are never reused.`,
      ...(await findGrantees()).map((identity) => `${identity} loses its role on it.`),
    ],
    losses: [
      `All its keys. PD estimates ${formatBytes(await fetchKeyspaceSize(pd, id))}, without recent writes. Existing backups keep them.`,
    ],
  }
  if (!(await confirmPlan(flags, plan, flags.json ? process.stderr : process.stdout))) return

  for (const identity of await findGrantees())
    await access.update(identity, (grants = []) => grants.filter(({ keyspace }) => keyspace?.id !== id))
  await deleteKeyspace(cluster, name)

  const deleted = await pd.callV2<KeyspaceResponse>('GET', keyspacePath(name))
  process.stdout.write(flags.json ? `${JSON.stringify([deleted], undefined, 2)}\n` : `deleted keyspace ${name}\n`)
}

export function formatKeyspaces(keyspaces: readonly KeyspaceResponse[]): string {
  const rows = keyspaces.map(({ id, name, state, created_at: createdAt, config = {} }) => [
    String(id),
    name,
    state.toLowerCase(),
    new Date(createdAt * 1000).toISOString().slice(0, 10),
    Object.entries(config)
      .map(([key, value]) => `${key}=${value}`)
      .join(' '),
  ])
  return `${formatTable(['ID', 'NAME', 'STATE', 'CREATED', 'CONFIG'], rows).join('\n')}\n`
}

function keyspacePath(name: string, resource?: 'config' | 'state'): string {
  return `/keyspaces/${encodeURIComponent(name)}${resource === undefined ? '' : `/${resource}`}`
}

/** @throws STRATAKV_KEYSPACE_CONFIG_ENTRY */
function parseConfigEntries(entries: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    entries.map((entry) => {
      const separatorIndex = entry.indexOf('=')
      if (separatorIndex < 1)
        throw new CommandError(
          'STRATAKV_KEYSPACE_CONFIG_ENTRY',
          `invalid config entry ${JSON.stringify(entry)}: expected key=value`,
        )
      return [entry.slice(0, separatorIndex), entry.slice(separatorIndex + 1)]
    }),
  )
}
