import { join } from 'node:path'
import { ProgramFailedError, runProgram } from './child-program.ts'
import { commandPath, maxStartMs } from './process-startup.ts'

async function stratakv(...args: string[]): Promise<void> {
  const { code, lines } = await runProgram(process.execPath, [commandPath(), ...args], maxStartMs)
  if (code !== 0) throw new ProgramFailedError(`stratakv ${args.join(' ')}`, lines.join('\n'))
}

/** The certificates of a cluster with access control, made and granted through the CLI. The nodes share `node`. */
export class Credentials {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** @param identities the clients, besides the servers `node` and `tidb` */
  static async create(directory: string, identities: readonly string[]): Promise<Credentials> {
    await stratakv('cert', 'ca', '--dir', directory)
    await stratakv('cert', 'node', 'node', 'tidb', '--host', '127.0.0.1', '--dir', directory)
    await stratakv('cert', 'client', ...identities, '--dir', directory)
    return new Credentials(directory)
  }

  of(identity: string): { readonly caPath: string; readonly certPath: string; readonly keyPath: string } {
    const file = (name: string) => join(this.#directory, name)
    return { caPath: file('ca.pem'), certPath: file(`${identity}.pem`), keyPath: file(`${identity}.key`) }
  }

  /** The TLS flags of a `stratakv` command. */
  flags(identity: string): string[] {
    const { caPath, certPath, keyPath } = this.of(identity)
    return ['--ca-path', caPath, '--cert-path', certPath, '--key-path', keyPath]
  }

  /** The section `[security]` of a node's configuration. */
  config({ hasAccessControl = true } = {}): string {
    const [ca, cert, key] = Object.values(this.of('node')).map((path) => JSON.stringify(path))
    return `[security]\nca-path = ${ca}\ncert-path = ${cert}\nkey-path = ${key}\naccess-control.enable = ${hasAccessControl}\n`
  }

  /** Creates the keyspace if necessary. */
  grant(pd: readonly string[], identity: string, role: string, keyspace?: string): Promise<void> {
    const keyspaceFlags = keyspace === undefined ? [] : ['--keyspace', keyspace, '--create']
    return stratakv('access', 'grant', identity, role, ...keyspaceFlags, '--pd', pd.join(), ...this.flags('node'))
  }
}
