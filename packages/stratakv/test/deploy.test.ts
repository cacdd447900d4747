// @module-tag low-risk
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PdHttpClient, type PdRegions } from '@stratakv/client/pd-http'
import { configSchema } from '@stratakv/server'
import { parseDuration } from '@stratakv/server/internal'
import { afterAll, beforeAll, describe, expect, it, type TestContext, vi } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { closeTimeoutMs } from '../src/supervisor/run-machine.ts'
import { basePath, Container, type ContainerOptions, writeHosts } from './support/container.ts'
import { networkNamespaceSkipReason, PartitionedNetwork } from './support/partitioned-network.ts'

const repository = join(import.meta.dirname, '..', '..', '..')
const pathOf = (name: string) => join(repository, 'deploy', name)
const read = (name: string) => readFileSync(pathOf(name), 'utf8')
const has = (program: string) => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0

const dockerfile = read('Dockerfile').replaceAll('\\\n', '')
/** The arguments of the last instruction of this kind, which belongs to the final stage. */
const instruction = (name: string) => [...dockerfile.matchAll(new RegExp(`^${name} (.*)`, 'gm'))].at(-1)![1]!
const image = {
  user: instruction('USER'),
  env: Object.fromEntries([instruction('ENV').replace('$PATH', basePath).split('=')]),
  entrypoint: JSON.parse(instruction('ENTRYPOINT')) as string[],
  healthcheck: JSON.parse(instruction('HEALTHCHECK').replace(/.*? CMD /, '')) as string[],
}
const { services } = parse(read('compose.yaml'), { merge: true }) as {
  services: Record<string, { command: string; stop_grace_period: string }>
}
const [service, budget, statefulSet] = parseAllDocuments(read('kubernetes.yaml')).map((document) => document.toJS())
const podSpec = statefulSet.spec.template.spec
const [podContainer] = podSpec.containers
const preStop: string[] = podContainer.lifecycle.preStop.exec.command
const settingsOf = (name: string): Record<string, string> =>
  Object.fromEntries([...read(name).matchAll(/^(\w+)=(.*)/gm)].map(([, key, value]) => [key, value]))
const unit = settingsOf('stratakv.service')

it('every grace period covers a shutdown, and the drain before it', () => {
  const shutdownMs = configSchema().complete()['server.graceful-shutdown-timeout'] + closeTimeoutMs
  const drainMs = parseDuration(/--timeout=(\w+)/.exec(preStop.join(' '))![1]!)!
  expect(podSpec.terminationGracePeriodSeconds * 1000).toBeGreaterThan(drainMs + shutdownMs)
  expect(Number(unit.TimeoutStopSec) * 1000).toBeGreaterThan(shutdownMs)
  for (const each of Object.values(services)) expect(parseDuration(each.stop_grace_period)).toBeGreaterThan(shutdownMs)
})

it('the containers have a writable temporary directory, although their root is read-only', () => {
  for (const each of Object.values(services)) expect(each).toMatchObject({ tmpfs: ['/tmp'] })
  expect(podSpec.containers[0].volumeMounts).toContainEqual({ name: 'tmp', mountPath: '/tmp' })
  expect(podSpec.volumes).toContainEqual({ name: 'tmp', emptyDir: {} })
})

it('the Service and the disruption budget select the pods', () => {
  const { labels } = statefulSet.spec.template.metadata
  for (const selector of [
    service.spec.selector,
    budget.spec.selector.matchLabels,
    statefulSet.spec.selector.matchLabels,
  ])
    expect(selector).toEqual(labels)
  expect(statefulSet.spec.serviceName).toBe(service.metadata.name)
})

describe.skipIf(!has('go'))('the libraries of Docker and Kubernetes', { tags: 'long' }, () => {
  let directory: string
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'stratakv-deploy-lint-'))
    execFileSync('go', ['build', '-o', join(directory, 'lint')], {
      cwd: join(repository, 'conformance', 'deploy-lint'),
    })
    return () => rmSync(directory, { recursive: true })
  })

  it.each([
    ['dockerfile', 'Dockerfile', '--start-period'],
    ['compose', 'compose.yaml', 'stop_grace_period'],
    ['kubernetes', 'kubernetes.yaml', 'failureThreshold'],
  ])('accept the %s file, but not with a typo', (kind, name, word) => {
    const lint = (path: string) => spawnSync(join(directory, 'lint'), [kind, path], { encoding: 'utf8' })
    expect(lint(pathOf(name))).toMatchObject({ status: 0, stderr: '' })
    writeFileSync(join(directory, name), read(name).replace(word, `${word}x`))
    expect(lint(join(directory, name))).toMatchObject({ status: 1, stderr: expect.stringContaining(`${word}x`) })
  })
})

const skipReason = networkNamespaceSkipReason()

describe
  .skipIf(skipReason)
  .concurrent(`the command lines${skipReason ? ` (skipped: ${skipReason})` : ''}`, { tags: 'long' }, () => {
    let directory: string
    let network: PartitionedNetwork
    const installation = () => join(directory, 'opt', 'stratakv')
    const rootOf = (name: string) => join(directory, name)

    beforeAll(() => {
      directory = mkdtempSync(join(tmpdir(), 'stratakv-deploy-'))
      const [, script] = /^RUN node (\S+) \/opt\/stratakv$/m.exec(dockerfile)!
      execFileSync(process.execPath, [script!, installation()], { cwd: repository })
      network = new PartitionedNetwork(11, 78)
    })
    afterAll(() => {
      network?.[Symbol.dispose]()
      rmSync(directory, { recursive: true, force: true })
    })

    type Node = Container & { readonly ip: string }

    /** Starts a container on a host of the network. It is killed when the test ends. */
    function start(test: TestContext, host: number, options: Omit<ContainerOptions, 'root' | 'installation'>): Node {
      const all = { ...options, root: rootOf(options.hostName), installation: installation() }
      const container = new Container(network.namespace(host), all)
      test.onTestFinished(() => container[Symbol.asyncDispose]())
      test.onTestFailed(() => console.error(`--- ${options.hostName}\n${container.log.slice(-4000)}`))
      return Object.assign(container, { ip: network.hostAddress(host) })
    }

    /** Starts the image. The `RUN` instruction of its final stage prepares the root directory. */
    async function startImage(test: TestContext, host: number, hostName: string, args: readonly string[]) {
      const build = start(test, host, { hostName, user: '0:0', env: {}, command: ['sh', '-c', instruction('RUN')] })
      expect(await build.exited).toBe(0)
      return start(test, host, { ...image, hostName, command: [...image.entrypoint, ...args] })
    }

    const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 300_000, interval: 500 })
    const logged = (node: Node, text: string) => eventually(() => expect(node.log).toContain(text))
    const get = async (node: Node, port: number, path: string) =>
      (await fetch(`http://${node.ip}:${port}${path}`)).status
    const ready = (node: Node) => eventually(async () => expect(await get(node, 20_180, '/ready')).toBe(200))
    const healthy = async (node: Node) => {
      await ready(node)
      await eventually(async () => expect(await node.exec(...image.healthcheck)).toMatchObject({ code: 0 }))
    }
    const replicated = (node: Node) =>
      eventually(async () => {
        const { regions } = await new PdHttpClient({ endpoints: [`${node.ip}:2379`] }).get<PdRegions>('/regions')
        const isVoter = (peer: { readonly role_name?: string }) => (peer.role_name ?? 'Voter') === 'Voter'
        expect([...new Set(regions!.map(({ peers }) => peers.filter(isVoter).length))]).toEqual([3])
      })
    const cli = async (node: Node, ...args: string[]) => {
      const { code, output } = await node.exec('/opt/stratakv/bin/stratakv', ...args)
      expect(code, output).toBe(0)
      return output.trim()
    }
    const stopCleanly = async (node: Node) => {
      expect(await node.stop()).toBe(0)
      expect(node.log).toContain('shut down cleanly')
    }

    it('of the image run a single node as PID 1', async (test) => {
      writeHosts(rootOf('single'), {})
      const node = await startImage(test, 1, 'single', JSON.parse(instruction('CMD')))
      await healthy(node)
      await cli(node, 'put', 'key', 'value')
      expect(readFileSync(join(rootOf('single'), 'data/stratakv/STRATAKV'), 'utf8')).toContain('"engine":"rocksdb"')
      await stopCleanly(node)
      // A node has no signal handler of its own while it loads its plugins.
      const plugin = "console.log('loading'); await new Promise(() => setInterval(() => {}, 1000))"
      writeFileSync(join(rootOf('single'), 'hang.mjs'), plugin)
      const loading = await startImage(test, 1, 'single', ['server', '--plugin=/hang.mjs'])
      await logged(loading, 'loading')
      expect(await loading.stop()).toBe(143)
    })

    it('of Compose form a cluster in any order, which survives the loss of a container', async (test) => {
      const names = Object.keys(services)
      const nodes: Node[] = []
      // As with Docker's DNS, a name resolves only once its container runs.
      const dns: Record<string, string> = {}
      for (const [index, name] of names.toReversed().entries()) {
        dns[name] = network.hostAddress(2 + index)
        for (const each of names) writeHosts(rootOf(each), dns)
        nodes.push(await startImage(test, 2 + index, name, services[name]!.command.split(' ')))
        if (index > 0) continue
        await logged(nodes[0]!, 'waiting')
        expect((await nodes[0]!.exec(...image.healthcheck)).code).toBe(1)
      }
      for (const node of nodes) await healthy(node)
      const [first, second, third] = nodes as [Node, Node, Node]
      await cli(first, 'put', 'key', 'value')
      expect(await get(first, 20_180, '/locks')).toBe(401)
      const headers = { authorization: `Bearer ${await cli(first, 'dashboard', 'token')}` }
      expect((await fetch(`http://${first.ip}:20180/locks`, { headers })).status).toBe(200)
      await replicated(first)
      await first.stop('SIGKILL')
      await eventually(async () => expect(await cli(second, 'get', 'key')).toBe('value'))
      await Promise.all([second, third].map(stopCleanly))
    })

    it('of the systemd unit form a cluster, in which each machine finds itself by name', async (test) => {
      const env = settingsOf('stratakv.env')
      const names = env.STRATAKV_JOIN!.split(',').map((address) => address.split(':')[0]!)
      // systemd keeps `${NAME}` as one argument, and splits `$NAME` into words.
      const command = unit
        .ExecStart!.split(' ')
        .flatMap((word) =>
          /^\$\w+$/.test(word)
            ? (env[word.slice(1)]!.match(/\S+/g) ?? [])
            : word.replace(/\$\{(\w+)\}/g, (_, name) => env[name]!),
        )
      const dns = Object.fromEntries(names.map((name, index) => [name, network.hostAddress(5 + index)]))
      const nodes = names.map((hostName, index) => {
        // Debian maps a machine's own name to a loopback address.
        writeHosts(rootOf(hostName), { ...dns, [hostName]: '127.0.1.1' })
        const state = join(rootOf(hostName), 'var/lib', unit.StateDirectory!)
        mkdirSync(state, { recursive: true })
        chownSync(state, 999, 999)
        return start(test, 5 + index, { hostName, user: '999:999', env, command, isInit: false })
      })
      await Promise.all(nodes.map(ready))
      await cli(nodes[0]!, 'put', 'key', 'value')
      await replicated(nodes[0]!)
      await stopCleanly(nodes[0]!)
      await eventually(async () => expect(await cli(nodes[1]!, 'get', 'key')).toBe('value'))
    })

    it.skipIf(!has('systemd-analyze'))('of the systemd unit pass systemd-analyze verify', () => {
      const script = 'mount --bind "$1" /opt && systemd-analyze verify "$2"'
      const args = ['--mount', 'sh', '-c', script, 'sh', join(directory, 'opt'), pathOf('stratakv.service')]
      expect(spawnSync('unshare', args, { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '', stderr: '' })
    })

    it('of the StatefulSet start, drain and restart pods whose IP addresses change', async (test) => {
      const podName = (ordinal: number) => `${statefulSet.metadata.name}-${ordinal}`
      const ordinals = Array.from({ length: statefulSet.spec.replicas }, (_, ordinal) => ordinal)
      const hosts = [8, 9, 10]
      const pods: Node[] = []
      const publish = (...viewers: number[]) => {
        const name = (ordinal: number) => `${podName(ordinal)}.${service.metadata.name}.prod.svc`
        const dns = Object.fromEntries(ordinals.map((ordinal) => [name(ordinal), network.hostAddress(hosts[ordinal]!)]))
        for (const viewer of viewers) writeHosts(rootOf(podName(viewer)), dns)
      }
      const startPod = (ordinal: number) => {
        const hostName = podName(ordinal)
        const fields: Record<string, string> = { 'metadata.name': hostName, 'metadata.namespace': 'prod' }
        const env: Record<string, string> = { ...image.env }
        const expand = (text: string) => text.replace(/\$\((\w+)\)/g, (reference, name) => env[name] ?? reference)
        for (const { name, value, valueFrom } of podContainer.env)
          env[name] = value === undefined ? fields[valueFrom.fieldRef.fieldPath]! : expand(value)
        const { runAsUser, runAsGroup, fsGroup } = podSpec.securityContext
        const volume = join(rootOf(hostName), podContainer.volumeMounts[0].mountPath)
        mkdirSync(join(volume, 'lost+found'), { recursive: true })
        chownSync(volume, 0, fsGroup)
        chmodSync(volume, 0o2775)
        const command = [...image.entrypoint, ...podContainer.args.map(expand)]
        pods[ordinal] = start(test, hosts[ordinal]!, { hostName, user: `${runAsUser}:${runAsGroup}`, env, command })
      }
      const probe = (ordinal: number, kind: 'startup' | 'liveness' | 'readiness', status = 200) => {
        const { path, port } = podContainer[`${kind}Probe`].httpGet
        const { containerPort } = podContainer.ports.find(({ name }: { name: string }) => name === port)
        return eventually(async () => expect(await get(pods[ordinal]!, containerPort, path)).toBe(status))
      }
      const probes = async (ordinal: number) => {
        for (const kind of ['startup', 'liveness', 'readiness'] as const) await probe(ordinal, kind)
      }

      // The pods start together, and DNS has their names before they are ready, but only after they have started.
      expect(statefulSet.spec.podManagementPolicy).toBe('Parallel')
      expect(service.spec.publishNotReadyAddresses).toBe(true)
      for (const ordinal of ordinals) startPod(ordinal)
      for (const pod of pods) await logged(pod, 'waiting')
      publish(...ordinals)
      for (const ordinal of ordinals) await probes(ordinal)
      await replicated(pods[0]!)

      // A rolling update. Each pod returns with the address that the previous one has released.
      let freeHost = 11
      for (const ordinal of ordinals.toReversed()) {
        await cli(pods[ordinal]!, 'put', `key${ordinal}`, 'value')
        expect(await pods[ordinal]!.exec(...preStop)).toEqual({
          code: 0,
          output: expect.stringContaining('safe to stop'),
        })
        await stopCleanly(pods[ordinal]!)
        ;[hosts[ordinal], freeHost] = [freeHost, hosts[ordinal]!]
        startPod(ordinal)
        publish(...ordinals)
        await probes(ordinal)
      }

      // Without a quorum, the last pod is alive but not ready, and its drain fails instead of blocking the shutdown.
      await Promise.all([0, 1].map((ordinal) => pods[ordinal]!.stop('SIGKILL')))
      await probe(2, 'readiness', 503)
      await probe(2, 'liveness')
      expect((await pods[2]!.exec(...preStop)).code).toBe(1)

      // The two return with each other's address. The third has stale DNS answers, and connects to the wrong pods.
      ;[hosts[0], hosts[1]] = [hosts[1]!, hosts[0]!]
      publish(0, 1)
      for (const ordinal of [0, 1]) startPod(ordinal)
      await eventually(() => {
        const connections = execFileSync('ss', ['-N', network.namespace(hosts[2]!), '-tnH', 'state', 'established'])
        for (const pod of pods.slice(0, 2)) expect(String(connections)).toContain(`${pod.ip}:2379`)
      })
      for (const ordinal of [0, 1]) await probes(ordinal)
      publish(2)
      // Its connections to the wrong pods are still open. It can win an election only after it has replaced them.
      const member = `${podName(2)}.${service.metadata.name}.prod.svc:2379`
      await eventually(() => cli(pods[1]!, 'pd', 'members', 'transfer', member))
      // From here on, every quorum needs the third pod.
      await stopCleanly(pods[0]!)
      await eventually(() => cli(pods[2]!, 'put', 'last', 'value'))
      for (const ordinal of ordinals) expect(await cli(pods[1]!, 'get', `key${ordinal}`)).toBe('value')
    })
  })
