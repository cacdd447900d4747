import { PdHttpClient } from '@stratakv/client/pd-http'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { formatTable } from './table-format.ts'

interface KeyspaceFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
}

/** A keyspace as returned by PD's HTTP API. */
export interface KeyspaceResponse {
  readonly id: number
  readonly name: string
  /** `ENABLED`, `DISABLED`, `ARCHIVED` or `TOMBSTONE`. */
  readonly state: string
  /** Unix seconds. */
  readonly created_at: number
  readonly config?: Readonly<Record<string, string>>
}

interface KeyspacePage {
  readonly keyspaces: readonly KeyspaceResponse[] | null
  readonly next_page_token: string
}

/** Keyspaces per request. */
const pageSize = 1000

const stateCommands = [
  ['enable', 'ENABLED', 'Enable a disabled keyspace.'],
  ['disable', 'DISABLED', 'Reject new clients of a keyspace. Connected clients are not affected.'],
  ['archive', 'ARCHIVED', 'Archive a disabled keyspace. This cannot be undone, and does not delete its data.'],
  [
    'tombstone',
    'TOMBSTONE',
    'Mark an archived keyspace as removed. Does not delete its data. Its name and ID are never reused.',
  ],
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
    const keyspaces = await request(
      new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }),
    )
    process.stdout.write(flags.json ? `${JSON.stringify(keyspaces, undefined, 2)}\n` : formatKeyspaces(keyspaces))
  })
}

async function listKeyspaces(pd: PdHttpClient): Promise<readonly KeyspaceResponse[]> {
  const all: KeyspaceResponse[] = []
  for (let token = '0'; token !== ''; ) {
    const page = await pd.callV2<KeyspacePage>('GET', `/keyspaces?limit=${pageSize}&page_token=${token}`)
    all.push(...(page.keyspaces ?? []))
    token = page.next_page_token
  }
  return all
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

function keyspacePath(name: string, resource: 'config' | 'state'): string {
  return `/keyspaces/${encodeURIComponent(name)}/${resource}`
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
