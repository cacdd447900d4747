import { PdHttpClient } from '@stratakv/client/pd-http'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { formatTable } from './table-format.ts'

interface MembersFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
}

/** A member as returned by PD's HTTP API. */
interface PdMemberResponse {
  readonly name: string
  readonly client_urls: readonly string[]
}

interface MembersResponse {
  readonly members: readonly PdMemberResponse[]
  readonly leader?: PdMemberResponse
}

interface MemberRow {
  readonly name: string
  readonly address: string
  readonly state: 'leader' | 'follower' | 'unreachable'
}

function unknownMemberError(nameOrAddress: string, members: readonly MemberRow[]): CommandError {
  return new CommandError(
    'STRATAKV_UNKNOWN_MEMBER',
    `PD member ${nameOrAddress} not found. Known members: ${members.map(({ name }) => name).join(', ')}`,
  )
}

/** `stratakv pd members` lists and manages the PD members. */
export function pdMembersCommand(): Command {
  const members = withConnectionFlags(new Command('members'))
    .description('List the PD members. To add a member, start it with --join.')
    .option('--json', 'print JSON')
    .action((flags: MembersFlags) => withErrorReporting(() => list(flags)))
  const memberHelp = 'name or address of the member'
  return members
    .addCommand(
      new Command('remove')
        .description('Permanently remove a member, for example after losing its machine.')
        .argument('<member>', memberHelp)
        .configureHelp({ showGlobalOptions: true })
        .action((member, _, command) => withErrorReporting(() => remove(member, command.optsWithGlobals()))),
    )
    .addCommand(
      new Command('transfer')
        .description('Transfer PD leadership to a member.')
        .argument('<member>', memberHelp)
        .configureHelp({ showGlobalOptions: true })
        .action((member, _, command) => withErrorReporting(() => transfer(member, command.optsWithGlobals()))),
    )
}

export function withConnectionFlags(command: Command): Command {
  return command
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
}

function createPdHttp(flags: MembersFlags): PdHttpClient {
  return new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) })
}

async function list(flags: MembersFlags): Promise<void> {
  const rows = await listMembers(createPdHttp(flags))
  process.stdout.write(flags.json ? `${JSON.stringify(rows, undefined, 2)}\n` : `${formatMembers(rows)}\n`)
}

async function remove(nameOrAddress: string, flags: MembersFlags): Promise<void> {
  const pd = createPdHttp(flags)
  const { name } = findMember(nameOrAddress, await listMembers(pd))
  await pd.change('DELETE', `/members/name/${encodeURIComponent(name)}`)
  process.stdout.write(`removed member ${name}. To add it again, start it with an empty pd/ directory\n`)
}

async function transfer(nameOrAddress: string, flags: MembersFlags): Promise<void> {
  const pd = createPdHttp(flags)
  const { name } = findMember(nameOrAddress, await listMembers(pd))
  await pd.change('POST', `/leader/transfer/${encodeURIComponent(name)}`)
  process.stdout.write(`${name} is now the leader\n`)
}

async function listMembers(pd: PdHttpClient): Promise<readonly MemberRow[]> {
  const { members, leader } = await pd.get<MembersResponse>('/members')
  const health = await pd.get<readonly { readonly name: string; readonly health: boolean }[]>('/health')
  return members
    .map(({ name, client_urls }): MemberRow => {
      const isHealthy = health.some((entry) => entry.name === name && entry.health)
      const isLeader = leader?.name === name
      return {
        name,
        address: client_urls.map((url) => url.replace(/^https?:\/\//, '')).join(','),
        state: !isHealthy ? 'unreachable' : isLeader ? 'leader' : 'follower',
      }
    })
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
}

/** @throws STRATAKV_UNKNOWN_MEMBER */
function findMember(nameOrAddress: string, members: readonly MemberRow[]): MemberRow {
  const found = members.find(({ name, address }) => name === nameOrAddress || address === nameOrAddress)
  if (found === undefined) throw unknownMemberError(nameOrAddress, members)
  return found
}

function formatMembers(rows: readonly MemberRow[]): string {
  const cells = rows.map(({ name, address, state }) => [name, address, state])
  return formatTable(['NAME', 'ADDRESS', 'STATE'], cells).join('\n')
}
