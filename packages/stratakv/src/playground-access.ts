import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { AccessCluster } from './access-cluster.ts'
import { createCa, issue } from './cert-command.ts'

/** Creates the certificates of `playground --access-control` in `directory`, unless an earlier run has done so. */
export async function preparePlaygroundAccess(directory: string) {
  const file = (name: string) => resolve(directory, name)
  const flags = { dir: directory, days: '3650' }
  if (!existsSync(file('ca.pem'))) await createCa(flags)
  if (!existsSync(file('node.pem'))) await issue('node', { ...flags, host: '127.0.0.1,localhost' })
  for (const name of ['admin', 'app']) if (!existsSync(file(`${name}.pem`))) await issue(name, flags)

  const node = { caPath: file('ca.pem'), certPath: file('node.pem'), keyPath: file('node.key') }
  const flagsOf = (name: string) =>
    `--ca-path ${node.caPath} --cert-path ${file(`${name}.pem`)} --key-path ${file(`${name}.key`)}`
  return {
    config: {
      'security.ca-path': node.caPath,
      'security.cert-path': node.certPath,
      'security.key-path': node.keyPath,
      'security.access-control.enable': true,
    },
    /** Grants the roles, and resolves to the commands that use them. */
    async setUp(pdAddress: string): Promise<string> {
      await using cluster = new AccessCluster([pdAddress], node)
      const { hasKeyspaces } = await cluster.policy()
      const keyspace = await cluster.keyspace(hasKeyspaces ? 'app' : 'DEFAULT', { mayCreate: true })
      await cluster.update('admin', (grants) => grants ?? [{ role: 'admin' }])
      await cluster.update('app', (grants) => grants ?? [{ role: 'write', keyspace }])
      await cluster.sync()
      return `  As app:     stratakv put city Ulm --pd ${pdAddress}${hasKeyspaces ? ' --keyspace app' : ''} ${flagsOf('app')}
  As admin:   stratakv access list --pd ${pdAddress} ${flagsOf('admin')}
  Dashboard:  stratakv dashboard token --pd ${pdAddress} ${flagsOf('admin')}
  Add one:    stratakv cert client NAME --dir ${file('')}`
    },
  }
}
