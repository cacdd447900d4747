import type { Role } from '@stratakv/access-control'
import { explain, formatGrant, isKeyspaceRole, roles } from '@stratakv/access-control/internal'
import { describeBackup } from '@stratakv/admin'
import { type Grant, grantRecords } from '@stratakv/cluster-records'
import { Argument, Command } from 'commander'
import { AccessCluster } from './access-cluster.ts'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { flagValueError, rejectRepeatedFlags } from './flag-value.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { formatTable } from './table-format.ts'

interface AccessFlags extends SecurityFlags {
  readonly pd: string
  readonly keyspace?: string
  readonly create?: boolean
  readonly force?: boolean
  readonly dryRun?: boolean
  readonly json?: boolean
}

const print = (...lines: readonly string[]) => void process.stdout.write(lines.map((line) => `${line}\n`).join(''))
const describeGrants = (grants: readonly Grant[]) => grants.map(formatGrant).join(', ') || 'no grants'

/** `stratakv access` manages who may do what in a cluster with access control. */
export function accessCommand(): Command {
  const access = new Command('access').description(
    'Manage access control. It needs the certificate of an administrator or of a node.',
  )
  const subcommand = <Args extends unknown[]>(
    name: string,
    description: string,
    run: (cluster: AccessCluster, flags: AccessFlags, ...args: Args) => Promise<void>,
  ) => {
    const command = access
      .command(name)
      .description(description)
      .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
      .option('--ca-path <file>', 'CA certificate file for TLS')
      .option('--cert-path <file>', 'client certificate file for mutual TLS')
      .option('--key-path <file>', 'private key file of the client certificate')
    return command.action(() =>
      withErrorReporting(async () => {
        const flags = command.opts<AccessFlags>()
        await using cluster = new AccessCluster(parseEndpoints(flags.pd), toSecurityOptions(flags))
        await run(cluster, flags, ...(command.processedArgs as Args))
      }),
    )
  }
  const identity = () => new Argument('<identity>', 'common name of a certificate')

  subcommand('grant', 'Give a role to an identity. On a keyspace, read and write replace each other.', grant)
    .addArgument(identity())
    .addArgument(new Argument('<role>').choices(roles))
    .option('--keyspace <name>', 'the keyspace of read or write; API V1 has only DEFAULT, and needs no flag')
    .option('--create', 'create the keyspace if it does not exist')
  subcommand('revoke', 'Take a role, or all roles, from an identity. This also ends its open streams.', revoke)
    .addArgument(identity())
    .addArgument(new Argument('[role]').choices(roles))
    .option('--keyspace <name>', 'only the role on this keyspace')
  subcommand('list', 'Print the mode and all grants.', list).option('--json', 'print JSON')
  subcommand('explain', 'Tell why an identity may or may not do something. Exits with 1 if it may not.', explainAccess)
    .addArgument(identity())
    .argument('<operation>', 'read, write, an RPC such as KvScanLock, or a request such as "GET /pd/api/v1/stores"')
    .option('--keyspace <name>', 'the keyspace whose keys it uses')
  subcommand(
    'mode',
    'Set whether the cluster denies requests (enforce), or only logs what it would deny (audit).',
    setMode,
  )
    .addArgument(new Argument('<mode>').choices(['audit', 'enforce']))
    .option('--force', 'enforce although some nodes do not respond')
  subcommand(
    'restore',
    'Give the identities that the cluster has never known the grants that they have in a backup.',
    restore,
  )
    .argument('<backup>', 'directory or s3:// URL of the newest backup')
    .option('--dry-run', 'only print the grants')

  for (const command of access.commands) rejectRepeatedFlags(command)
  return access
}

/** Makes a change, and waits until every node that responds has applied it. */
async function change(cluster: AccessCluster, apply: () => Promise<void>): Promise<void> {
  // The change may take the caller's own role away.
  const sync = await cluster.prepareSync()
  await apply()
  for (const { message } of await sync()) process.stderr.write(`warning: ${message}\n`)
}

function checkIdentity(identity: string): void {
  if (!/^\P{C}{1,64}$/u.test(identity))
    throw flagValueError('the identity', identity, 'a common name of 1 to 64 characters')
}

/** Returns a sentence if the identity is a member by the configuration of some nodes, so that its grants do not limit it. */
async function describeMembership(cluster: AccessCluster, identity: string): Promise<string | undefined> {
  const nodes = await cluster.nodesThatTrust(identity)
  if (nodes.length === 0) return undefined
  return `${identity} is a member on ${nodes.join(', ')} without a grant: it is the node's own common name, or in security.access-control.members`
}

async function findKeyspace(
  cluster: AccessCluster,
  { keyspace: name, create }: AccessFlags,
): Promise<Grant['keyspace']> {
  if (name === undefined) return undefined
  const keyspace = await cluster.keyspace(name, { mayCreate: create === true })
  if (keyspace !== undefined) return keyspace
  const { hasKeyspaces } = await cluster.policy()
  throw flagValueError(
    '--keyspace',
    name,
    hasKeyspaces ? 'a keyspace that exists' : 'DEFAULT, because the cluster has API V1',
  )
}

async function grant(cluster: AccessCluster, flags: AccessFlags, identity: string, role: Role): Promise<void> {
  checkIdentity(identity)
  if (!isKeyspaceRole(role) && (flags.keyspace !== undefined || flags.create))
    throw new CommandError('STRATAKV_FLAG_CONFLICT', `the role ${role} applies to the whole cluster, not to a keyspace`)
  const membership = role === 'member' ? undefined : await describeMembership(cluster, identity)
  if (membership !== undefined) throw new CommandError('STRATAKV_ACCESS', membership)
  const isV1 = isKeyspaceRole(role) && !(await cluster.policy()).hasKeyspaces
  const keyspace = await findKeyspace(cluster, { ...(isV1 && { keyspace: 'DEFAULT' }), ...flags })
  if (isKeyspaceRole(role) && keyspace === undefined)
    throw new CommandError('STRATAKV_FLAG_VALUE', `the role ${role} needs --keyspace`)
  const isReplaced = (each: Grant) => (keyspace === undefined ? each.role === role : each.keyspace?.id === keyspace.id)
  let result: readonly Grant[] = []
  await change(cluster, () =>
    cluster.update(identity, (grants = []) => {
      result = [...grants.filter((each) => !isReplaced(each)), { role, keyspace }]
      return result
    }),
  )
  print(`${identity} has ${describeGrants(result)}`)
}

async function revoke(cluster: AccessCluster, { keyspace }: AccessFlags, identity: string, role: Role | undefined) {
  const isRevoked = (each: Grant) =>
    (role ?? each.role) === each.role && (keyspace === undefined || keyspace === each.keyspace?.name)
  const text = (await cluster.policy()).grants.get(identity) ?? ''
  const before = grantRecords.tryDecode(text)
  const membership = await describeMembership(cluster, identity)
  // A mistyped name must not look like a successful revocation.
  if (before !== undefined && !before.some(isRevoked))
    throw new CommandError(
      'STRATAKV_ACCESS',
      `nothing to revoke: ${membership ?? `${identity} has ${describeGrants(before)}`}`,
    )

  const knowsToken = before?.some((each) => isRevoked(each) && (each.role === 'admin' || each.role === 'member'))
  let result: readonly Grant[] = []
  await change(cluster, () =>
    cluster.update(identity, (grants = []) => {
      result = grants.filter((each) => !isRevoked(each))
      return result
    }),
  )
  print(`${identity} has ${describeGrants(result)}`)
  if (membership !== undefined) throw new CommandError('STRATAKV_ACCESS', `not fully revoked: ${membership}`)

  if (!knowsToken) return
  await cluster.rotateToken().catch((cause) => {
    const message = `${identity} may still know the dashboard token: run \`stratakv dashboard token --new\` with the certificate of a node or of another administrator`
    throw new CommandError('STRATAKV_ACCESS', message, { cause })
  })
  print('The dashboard token has been replaced.')
}

async function list(cluster: AccessCluster, { json }: AccessFlags): Promise<void> {
  const { mode = 'off', grants: records } = await cluster.policy()
  const grants = [...records].flatMap(([identity, text]) =>
    (grantRecords.tryDecode(text) ?? []).map(({ role, keyspace }) => ({ identity, role, keyspace: keyspace?.name })),
  )
  if (json) return print(JSON.stringify({ mode, grants }))
  const rows = grants.map(({ identity, role, keyspace = '' }) => [identity, role, keyspace])
  print(`mode: ${mode}`, ...formatTable(['IDENTITY', 'ROLE', 'KEYSPACE'], rows))
}

async function explainAccess(cluster: AccessCluster, flags: AccessFlags, identity: string, operation: string) {
  const policy = await cluster.policy()
  const explanation = explain(policy, identity, operation, await findKeyspace(cluster, flags))
  if (explanation === undefined)
    throw flagValueError('the operation', operation, 'read, write, or an RPC or HTTP request that StrataKV serves')
  const membership = await describeMembership(cluster, identity)
  if (membership !== undefined) return print('allowed', `${membership}.`)
  print(explanation.isAllowed ? 'allowed' : 'denied', ...explanation.reasons)
  if (policy.mode !== 'enforce') print(`Nothing is enforced, because the mode is ${policy.mode ?? 'off'}.`)
  if (!explanation.isAllowed) process.exitCode = 1
}

async function setMode(cluster: AccessCluster, { force }: AccessFlags, mode: 'audit' | 'enforce'): Promise<void> {
  await change(cluster, () => cluster.setMode(mode, { ignoresUnreachable: force === true }))
  print(`mode: ${mode}`)
}

async function restore(cluster: AccessCluster, { dryRun }: AccessFlags, location: string): Promise<void> {
  const backedUp = Object.entries((await describeBackup(location)).grants)
  if (backedUp.length === 0) throw new CommandError('STRATAKV_ACCESS', `${location} has no grants`)

  const known = (await cluster.policy()).grants
  const planned = new Map<string, Grant[]>()
  for (const [identity, text] of backedUp) {
    checkIdentity(identity)
    const grants = grantRecords.tryDecode(text)
    if (grants === undefined)
      throw new CommandError('STRATAKV_ACCESS', `the grants of ${identity} in the backup are malformed`)
    if (known.has(identity)) {
      print(`${identity} keeps its current grants`)
      continue
    }

    // A restore may have given a keyspace another ID.
    const here: Grant[] = []
    for (const { role, keyspace } of grants) {
      const found = keyspace && (await cluster.keyspace(keyspace.name))
      if (keyspace !== undefined && found === undefined)
        throw new CommandError(
          'STRATAKV_ACCESS',
          `the cluster has no keyspace ${keyspace.name}: restore or create it first`,
        )
      here.push({ role, keyspace: found })
    }
    planned.set(identity, here)
  }

  for (const [identity, grants] of planned)
    print(`${identity} ${dryRun ? 'would get' : 'gets'} ${describeGrants(grants)}`)
  if (dryRun) return

  await change(cluster, async () => {
    for (const [identity, grants] of planned) await cluster.update(identity, (current) => current ?? grants)
  })
}
