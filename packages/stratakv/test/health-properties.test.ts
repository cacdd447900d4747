// @module-tag long
import { execFile, execFileSync, spawn } from 'node:child_process'
import { closeSync, constants, openSync, writeFileSync } from 'node:fs'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { expect, it, onTestFinished } from 'vitest'
import { freePorts } from '../../../conformance/src/free-ports.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts } from './support/node-process.ts'
import { quickConfigFlags, startNode, waitForReplicas } from './support/test-cluster.ts'

const command = await bundleCli()

async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-health-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  return directory
}

function run(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [command, ...args], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    )
  })
}

it('doctor reports addresses of different clusters, and other commands refuse them', async () => {
  const directory = await newDirectory()
  const nodes = await Promise.all(
    ['a', 'b'].map((name) => startNode({ command, flags: [...anyPorts, `--data-dir=${directory}/${name}`] })),
  )
  const pd = `--pd=${nodes.map((node) => node.pd)}`
  expect(await run('doctor', pd)).toMatchObject({ code: 1, output: expect.stringContaining('CLUSTER_MISMATCH') })
  expect(await run('pd', 'status', pd)).toMatchObject({
    code: 1,
    output: expect.stringContaining('do not belong to one cluster'),
  })
})

it('doctor reports a copy of a data directory that runs beside the original', async () => {
  const directory = await newDirectory()
  const start = (name: string) => startNode({ command, flags: [...anyPorts, `--data-dir=${directory}/${name}`] })
  await (await start('a')).stop('SIGTERM')
  await cp(`${directory}/a`, `${directory}/b`, { recursive: true })

  const pd = `--pd=${(await Promise.all(['a', 'b'].map(start))).map((node) => node.pd)}`
  expect(await run('doctor', pd)).toMatchObject({ code: 1, output: expect.stringContaining('to a copy of cluster') })
})

it('doctor reports a single node after its third crash, and counts no clean restart as one', async () => {
  const flags = [...anyPorts, `--data-dir=${await newDirectory()}/data`]
  const restartAfter = async (signals: readonly NodeJS.Signals[]) => {
    for (const signal of signals) await (await startNode({ command, flags })).stop(signal)
    return startNode({ command, flags })
  }

  const node = await restartAfter(['SIGKILL', 'SIGTERM', 'SIGHUP', 'SIGKILL'])
  expect(await run('doctor', `--pd=${node.pd}`)).toMatchObject({ code: 0 })

  await node.stop('SIGKILL')
  const { output } = await run('doctor', `--pd=${(await restartAfter([])).pd}`)
  expect(output).toContain('has restarted 5 times, 3 of them after a crash')
})

it('nodes become ready at the first start, after a restart of all, and while one stays down', async () => {
  const directory = await newDirectory()
  const addresses = (await freePorts(9)).map((port) => `127.0.0.1:${port}`)
  const [pd, stores, statuses] = [addresses.slice(0, 3), addresses.slice(3, 6), addresses.slice(6)]
  const config = quickConfigFlags(directory)
  const start = (indexes: readonly number[]) =>
    Promise.all(
      indexes.map((index) => {
        const ports = [`--pd-addr=${pd[index]}`, `--addr=${stores[index]}`, `--status-addr=${statuses[index]}`]
        return startNode({ command, flags: [...config, ...ports, `--join=${pd}`, `--data-dir=${directory}/${index}`] })
      }),
    )
  const readiness = async (index: number) => (await fetch(`http://${statuses[index]}/ready`)).text()
  const expectReady = async (indexes: readonly number[]) => {
    for (const index of indexes) await expect.poll(() => readiness(index)).toMatch(/^ready/)
  }

  let nodes = await start([0, 1, 2])
  await expectReady([0, 1, 2])
  await waitForReplicas(pd, 3)

  for (const indexes of [
    [0, 1, 2],
    [0, 1],
  ]) {
    await Promise.all(nodes.map((node) => node.stop('SIGTERM')))
    nodes = await start(indexes)
    await expectReady(indexes)
  }
})

it.skipIf(process.platform === 'win32')('a node exits at SIGTERM although its output is a full pipe', async () => {
  const pipe = join(await newDirectory(), 'pipe')
  execFileSync('mkfifo', [pipe])
  const fd = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK)
  onTestFinished(() => closeSync(fd))
  expect(() => writeFileSync(fd, Buffer.alloc(2 ** 21))).toThrow('EAGAIN')

  const status = `127.0.0.1:${(await freePorts(1))[0]}`
  const args = [command, 'server', ...anyPorts, `--status-addr=${status}`, `--data-dir=${pipe}.data`]
  const child = spawn(process.execPath, args, { stdio: ['ignore', fd, fd] })
  onTestFinished(() => void child.kill('SIGKILL'))
  await expect.poll(async () => (await fetch(`http://${status}/ready`)).status).toBe(200)
  child.kill('SIGTERM')
  await expect.poll(() => child.exitCode).toBe(0)
})

it('a store that has been removed and purged is not ready', async () => {
  const directory = await newDirectory()
  const config = quickConfigFlags(directory, '[replication]\nmax-replicas = 1')
  const first = await startNode({ command, flags: [...config, ...anyPorts, `--data-dir=${directory}/a`] })
  const status = `127.0.0.1:${(await freePorts(1))[0]}`
  const flags = [...config, '--addr=127.0.0.1:0', `--status-addr=${status}`, `--pd-endpoints=${first.pd}`]
  const second = await startNode({ command, flags: [...flags, `--data-dir=${directory}/b`] })
  const pd = new PdHttpClient({ endpoints: [first.pd] })
  type Stores = { stores: { store: { id: number; address: string } }[] }
  const { store } = (await pd.get<Stores>('/stores')).stores.find((each) => each.store.address === second.store)!

  await pd.change('DELETE', `/store/${store.id}`)
  await expect.poll(async () => (await pd.get<Stores>('/stores')).stores).toHaveLength(1)
  await pd.change('DELETE', '/stores/remove-tombstone')
  const response = await fetch(`http://${status}/ready`)
  expect(response.status).toBe(503)
  expect(await response.text()).toContain('has been removed')
})
