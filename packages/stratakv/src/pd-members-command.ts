import { StrataError } from '@stratakv/core'
import { PdHttp } from '@stratakv/server'
import { Command } from 'commander'
import { endpointsOf, pdDefault } from './backup-flags.ts'
import { type SecurityFlags, securityOf } from './cluster-connection.ts'
import { tellingErrors } from './node-run.ts'

interface MembersFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
}

/** A member as returned by PD's HTTP API. */
interface PdMemberAnswer {
  readonly name: string
  readonly client_urls: readonly string[]
}

interface MembersAnswer {
  readonly members: readonly PdMemberAnswer[]
  readonly leader?: PdMemberAnswer
}

interface MemberRow {
  readonly name: string
  readonly address: string
  readonly state: 'leader' | 'follower' | 'unreachable'
}

/** PD has no such member. */
class UnknownMemberError extends StrataError {
  readonly code = 'STRATAKV_UNKNOWN_MEMBER'
  constructor(named: string, members: readonly MemberRow[]) {
    super(`PD member ${named} not found. Known members: ${members.map(({ name }) => name).join(', ')}`)
  }
}

/** `stratakv pd members` lists and manages the PD members. */
export function pdMembersCommand(): Command {
  const members = connecting(new Command('members'))
    .description('List the PD members. To add a member, start it with --join.')
    .option('--json', 'print JSON')
    .action((flags: MembersFlags) => tellingErrors(() => list(flags)))
  const named = 'name or address of the member'
  return members
    .addCommand(
      new Command('remove')
        .description('Permanently remove a member, for example after losing its machine.')
        .argument('<member>', named)
        .configureHelp({ showGlobalOptions: true })
        .action((member, _, command) => tellingErrors(() => remove(member, command.optsWithGlobals()))),
    )
    .addCommand(
      new Command('transfer')
        .description('Transfer PD leadership to a member.')
        .argument('<member>', named)
        .configureHelp({ showGlobalOptions: true })
        .action((member, _, command) => tellingErrors(() => transfer(member, command.optsWithGlobals()))),
    )
}

function connecting(command: Command): Command {
  return command
    .option('--pd <host:port,...>', 'PD endpoints', pdDefault)
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'certificate of this client')
    .option('--key-path <file>', 'private key of this client')
}

function connected(flags: MembersFlags): PdHttp {
  return new PdHttp({ endpoints: endpointsOf(flags.pd), security: securityOf(flags) })
}

async function list(flags: MembersFlags): Promise<void> {
  const rows = await membersOf(connected(flags))
  process.stdout.write(flags.json ? `${JSON.stringify(rows, undefined, 2)}\n` : `${membersText(rows)}\n`)
}

async function remove(named: string, flags: MembersFlags): Promise<void> {
  const pd = connected(flags)
  const { name } = find(named, await membersOf(pd))
  await pd.change('DELETE', `/members/name/${encodeURIComponent(name)}`)
  process.stdout.write(`removed member ${name}. To add it again, start it with an empty pd/ directory\n`)
}

async function transfer(named: string, flags: MembersFlags): Promise<void> {
  const pd = connected(flags)
  const { name } = find(named, await membersOf(pd))
  await pd.change('POST', `/leader/transfer/${encodeURIComponent(name)}`)
  process.stdout.write(`${name} is now the leader\n`)
}

async function membersOf(pd: PdHttp): Promise<readonly MemberRow[]> {
  const { members, leader } = await pd.get<MembersAnswer>('/members')
  const health = await pd.get<readonly { readonly name: string; readonly health: boolean }[]>('/health')
  return members
    .map(({ name, client_urls }): MemberRow => {
      const answers = health.some((each) => each.name === name && each.health)
      const isLeader = leader?.name === name
      return {
        name,
        address: client_urls.map((url) => url.replace(/^https?:\/\//, '')).join(','),
        state: !answers ? 'unreachable' : isLeader ? 'leader' : 'follower',
      }
    })
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
}

/** @throws UnknownMemberError */
function find(named: string, members: readonly MemberRow[]): MemberRow {
  const found = members.find(({ name, address }) => name === named || address === named)
  if (found === undefined) throw new UnknownMemberError(named, members)
  return found
}

function membersText(rows: readonly MemberRow[]): string {
  const titles = { name: 'NAME', address: 'ADDRESS', state: 'STATE' }
  const columns = ['name', 'address', 'state'] as const
  const widths = columns.map((column) => Math.max(...[titles, ...rows].map((row) => row[column].length)))
  return [titles, ...rows]
    .map((row) =>
      columns
        .map((column, at) => row[column].padEnd(widths[at]!))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
