import { X509Certificate } from 'node:crypto'
import { mkdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { systemRandom } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { Command } from 'commander'
import type { CertificateRequest, Credentials } from './certificates.ts'
import { CommandError } from './command-error.ts'
import { appendToList, flagValueError, parseIntegerFlag, rejectRepeatedFlags } from './flag-value.ts'
import { createPrivateFile } from './private-file.ts'
import { withErrorReporting } from './run-node.ts'

interface CertFlags {
  readonly dir: string
  readonly days: string
  readonly host?: string
  readonly renew?: boolean
}

/** It becomes a file name. RFC 5280 allows 64 characters in a common name. */
const namePattern = /^[A-Za-z\d][\w.@-]{0,63}$/
const hostNamePattern = /^(\*\.)?([A-Za-z\d_][\w-]{0,62}\.)*[A-Za-z][\w-]{0,62}$/
const maxDays = 36_500

/** `stratakv cert` creates a certificate authority, and issues certificates. It needs no cluster. */
export function certCommand(): Command {
  const subcommand = (name: string, description: string, days: number) =>
    rejectRepeatedFlags(
      new Command(name)
        .description(description)
        .option('--dir <dir>', 'directory of the CA and the certificates', 'tls')
        .option('--days <count>', 'days until the certificate expires', `${days}`),
    )
  const issuing = (name: string, description: string) =>
    subcommand(name, description, 365)
      .argument('<name...>', 'common name of each certificate, and name of its files')
      .option('--renew', 'replace the certificate and the key of this name')
      .action((names: string[], flags: CertFlags) =>
        withErrorReporting(async () => {
          for (const each of names) await checkName(each, flags)
          for (const each of names) process.stdout.write(await issue(each, flags))
        }),
      )

  return new Command('cert')
    .description('Create a certificate authority (CA), and issue certificates for mutual TLS.')
    .addCommand(
      subcommand('ca', 'Create ca.pem, and its private key ca.key.', 3650).action((flags: CertFlags) =>
        withErrorReporting(async () => void process.stdout.write(await createCa(flags))),
      ),
    )
    .addCommand(
      issuing('node', 'Issue NAME.pem and NAME.key for a server: a store, PD or TiDB.').requiredOption(
        '--host <name,...>',
        'host names and IP addresses at which others reach it',
        appendToList,
      ),
    )
    .addCommand(issuing('client', 'Issue NAME.pem and NAME.key for a client. They cannot be used by a server.'))
}

/** Resolves to a line that reports the files. */
export async function createCa({ dir, days }: CertFlags): Promise<string> {
  // During a rotation both authorities are trusted, and some TLS libraries tell them apart only by name.
  const commonName = `StrataKV CA ${systemRandom().uint32().toString(16)}`
  const request = { commonName, days: parseIntegerFlag('--days', days, 1, maxDays) }
  await checkAbsent(dir, 'ca', 'use another --dir for a new CA')
  const { createAuthority } = await import('./certificates.ts')
  return save(dir, 'ca', await createAuthority(request), false)
}

async function checkName(name: string, { dir, host, renew }: CertFlags): Promise<void> {
  if (!namePattern.test(name) || name.toLowerCase() === 'ca')
    throw flagValueError('the name', name, 'up to 64 letters, digits and . _ @ -, and not "ca"')
  const path = join(dir, `${name}.pem`)
  const existing = await readFile(path)
    .then((pem) => new X509Certificate(pem))
    .catch(() => undefined)
  if (existing?.subjectAltName !== undefined && host === undefined)
    throw new CommandError('STRATAKV_KEY_FILE', `${path} is the certificate of a node: choose another name`)
  if (!renew) await checkAbsent(dir, name, 'pass --renew to replace it')
}

async function checkAbsent(dir: string, name: string, advice: string): Promise<void> {
  for (const path of [join(dir, `${name}.key`), join(dir, `${name}.pem`)])
    if (await stat(path).catch(() => false)) throw new CommandError('STRATAKV_KEY_FILE', `${path} exists: ${advice}`)
}

/** Resolves to a line that reports the files. */
export async function issue(commonName: string, { dir, days, host, renew = false }: CertFlags): Promise<string> {
  const hosts = host?.split(',')
  const invalidHost = hosts?.find((each) => each.includes('%') || !(isIP(each) || hostNamePattern.test(each)))
  if (invalidHost !== undefined)
    throw flagValueError('--host', invalidHost, 'a host name or IP address, without a port')
  const request: CertificateRequest = { commonName, hosts, days: parseIntegerFlag('--days', days, 1, maxDays) }
  const { issueCertificate } = await import('./certificates.ts')
  const read = (name: string) => readFile(join(dir, name), 'utf8')
  const credentials = await Promise.all([read('ca.pem'), read('ca.key')])
    .then(([cert, key]) => issueCertificate({ cert, key }, request))
    .catch((cause) => {
      const reason = cause.code === 'ENOENT' ? `${cause.path} is missing: run "stratakv cert ca"` : errorMessage(cause)
      throw new CommandError('STRATAKV_KEY_FILE', `cannot use the CA in ${dir}: ${reason}`, { cause })
    })
  return save(dir, commonName, credentials, renew)
}

async function save(dir: string, name: string, { cert, key, expiresAt }: Credentials, mayReplace: boolean) {
  const files = [
    { path: join(dir, `${name}.key`), text: key, mode: 0o600 },
    { path: join(dir, `${name}.pem`), text: cert, mode: 0o644 },
  ]
  // `createPrivateFile` reports a failure.
  await mkdir(dir, { recursive: true, mode: 0o700 }).catch(() => {})
  for (const { path, text, mode } of files) {
    if (mayReplace) await rm(`${path}.new`, { force: true })
    await createPrivateFile(mayReplace ? `${path}.new` : path, text, mode)
  }
  // A running node never reads half of a file, and keeps its old pair while the two do not match.
  for (const { path } of mayReplace ? files : []) await rename(`${path}.new`, path)
  return `created ${files[1]!.path} and ${files[0]!.path}, valid until ${expiresAt.toISOString()}\n`
}
