// @module-tag long
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { freeAddresses, Runbook, testDirectory } from './support/runbook.ts'
import { startNode } from './support/test-cluster.ts'

it('three nodes form a cluster with the configuration and the commands of the TLS guide', async () => {
  const [command, cwd, pds] = await Promise.all([bundleCli(), testDirectory(), freeAddresses(3)])
  const guide = readFileSync(new URL('../../../docs/guides/tls.md', import.meta.url), 'utf8')
  writeFileSync(`${cwd}/tls.toml`, /```toml\n(.*?)```/s.exec(guide)![1]!)
  const runbook = new Runbook(command, 'Three nodes', { guide: 'tls.md' })
  // The three machines are this one.
  const onLoopback = (block: string) =>
    block.replace(/10\.0\.0\.(\d):2379/g, (_, number) => pds[number - 1]!).replace(/10\.0\.0\.\d/g, '127.0.0.1')
  const certificates = `${onLoopback(runbook.block('cert ca'))}stratakv cert client stranger`
  const script = `stratakv() { "$0" "${command}" "$@"; }\n${certificates}`
  execFileSync('bash', ['-ec', script, process.execPath], { cwd })

  const flags = onLoopback(runbook.block('--join')).trim().split(' ').slice(2)
  const launcher = ['bash', '-c', `cd "${cwd}" && exec "$@"`, 'bash']
  const ownFlags = (pd: string) => ['--pd-addr', pd, '--addr', '127.0.0.1:0', '--status-addr', '', '--memory']
  await Promise.all(pds.map((pd) => startNode({ command, launcher, flags: [...flags, ...ownFlags(pd)] })))

  const securityOf = (name: string) => ({
    caPath: `${cwd}/tls/ca.pem`,
    certPath: `${cwd}/tls/${name}.pem`,
    keyPath: `${cwd}/tls/${name}.key`,
  })
  const http = (name: string) => new PdHttpClient({ endpoints: pds, security: securityOf(name) })
  const voterCount = async () => {
    const { regions } = await http('app').get<{ regions: { peers: { is_learner?: boolean }[] }[] }>('/regions')
    return Math.max(...regions.map(({ peers }) => peers.filter((peer) => !peer.is_learner).length))
  }
  await expect.poll(voterCount, { interval: 200 }).toBe(3)
  await using client = await connect({ pd: pds, grpc: { security: securityOf('app') } })
  await client.raw.put('key', 'value')
  await expect(http('stranger').get('/members')).rejects.toThrow()
})
