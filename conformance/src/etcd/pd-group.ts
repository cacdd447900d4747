import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { freePorts } from '../free-ports.ts'
import { poll } from '../poll.ts'
import { maxStartMs } from '../process-startup.ts'
import { ClusterProcess } from '../strata-cluster.ts'
import type { TestReporter } from '../test-reporter.ts'

const clock = systemClock()

interface MemberJson {
  readonly name: string
  readonly client_urls: readonly string[]
}

/** Three PD members, one process each. There are no stores, so only the test writes etcd keys. */
export class PdGroup {
  readonly directory: string
  readonly addresses: readonly string[]
  readonly #processes: ReadonlyMap<string, ClusterProcess>

  private constructor(directory: string, addresses: readonly string[]) {
    this.directory = directory
    this.addresses = addresses
    const args = (address: string, index: number) => [
      ...['pd', '--addr', address, '--join', addresses.join(',')],
      ...['--data-dir', join(directory, `pd-${index}`)],
    ]
    this.#processes = new Map(addresses.map((each, index) => [each, new ClusterProcess(each, args(each, index))]))
  }

  /** Runs `body` on a new group, and then checks that the members shut down cleanly. */
  static async run(reporter: TestReporter, suite: string, body: (group: PdGroup) => Promise<void>): Promise<void> {
    const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
    const group = new PdGroup(await mkdtemp(join(tmpdir(), 'stratakv-etcd-')), addresses)
    try {
      await group.start(...addresses)
      await body(group)
      for (const process of group.#processes.values()) assert.equal(await process.stop('SIGTERM'), '0')
      reporter.pass(`${suite}/clean-shutdown`)
    } catch (error) {
      reporter.fail(suite, error instanceof Error ? error.message : String(error))
    } finally {
      await group.kill(...addresses)
      await rm(group.directory, { recursive: true, force: true })
    }
  }

  async start(...addresses: readonly string[]): Promise<void> {
    await Promise.all(addresses.map((address) => this.#processes.get(address)!.start(clock)))
    await this.leader()
  }

  async kill(...addresses: readonly string[]): Promise<void> {
    await Promise.all(addresses.map((address) => this.#processes.get(address)!.stop('SIGKILL')))
  }

  /** Waits until the given members agree that one of them is the leader, and returns its address. */
  leader(members = this.addresses): Promise<string> {
    return poll(clock, maxStartMs, 'no PD leader was elected', async () => {
      const views = await Promise.all(members.map((address) => request<MemberJson | null>(address, 'GET', 'leader')))
      const leader = members.find((address) => views.every((view) => view?.client_urls[0] === `http://${address}`))
      assert(leader !== undefined, JSON.stringify(views))
      await request(leader, 'GET', 'version')
      return leader
    })
  }

  async transferLeader(to: string): Promise<void> {
    await poll(clock, maxStartMs, `${to} did not become the leader`, async () => {
      const { members } = await request<{ members: MemberJson[] }>(to, 'GET', 'members')
      const { name } = members.find(({ client_urls }) => client_urls[0] === `http://${to}`)!
      await request(to, 'POST', `leader/transfer/${encodeURIComponent(name)}`)
      assert.equal(await this.leader(), to)
    })
  }
}

async function request<T>(address: string, method: string, path: string): Promise<T> {
  const response = await fetch(`http://${address}/pd/api/v1/${path}`, { method, signal: AbortSignal.timeout(5000) })
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
  return response.json() as Promise<T>
}
