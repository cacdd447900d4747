// @module-tag long
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { expect, it } from 'vitest'
import { bundleCommit, hasCommit, previousRelease } from '../../../conformance/src/older-build.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'
import { freeAddresses, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas, withPd } from './support/test-cluster.ts'

const oldestCommit = previousRelease().commit
const text = (value: Uint8Array | undefined) => (value === undefined ? undefined : new TextDecoder().decode(value))

/** Clients that write until they are stopped, and remember what was acknowledged. No request may fail. */
class Load {
  /** For each writer, the number of its rounds that are complete. */
  readonly #counts = [0, 0, 0]
  readonly #done: Promise<unknown>
  #error: unknown
  #isStopped = false

  constructor(client: Awaited<ReturnType<typeof connect>>) {
    const write = async (writer: number) => {
      for (let round = 0; !this.#isStopped; this.#counts[writer] = ++round) {
        await client.txn(async (txn) => {
          expect(Number(text(await txn.get(`count-${writer}`)) ?? 0)).toBe(round)
          await txn.put(`count-${writer}`, `${round + 1}`)
          await txn.put(`txn-${writer}-${round}`, `${round}`.padEnd(300))
        })
        await client.raw.put(`raw-${writer}-${round}`, `${round}`)
      }
    }
    this.#done = Promise.all(this.#counts.map((_, writer) => write(writer).catch((error) => (this.#error ??= error))))
  }

  /** Resolves when each writer has completed some more rounds. */
  async progress(): Promise<void> {
    const targets = this.#counts.map((count) => count + 20)
    await expect.poll(() => this.#error !== undefined || targets.every((to, at) => this.#counts[at]! >= to)).toBe(true)
    if (this.#error !== undefined) throw this.#error
  }

  async stop(): Promise<readonly number[]> {
    this.#isStopped = true
    await this.#done
    if (this.#error !== undefined) throw this.#error
    return this.#counts
  }
}

it(`a rolling upgrade from ${oldestCommit} under load fails no request and loses no write`, async (test) => {
  test.skip(!process.env.CI && !hasCommit(oldestCommit), 'the git history is missing')
  const root = await testDirectory()
  const [older, newer] = await Promise.all([bundleCommit(oldestCommit, await testDirectory()), bundleCli()])
  const addresses = await freeAddresses(6)
  const [pd, stores] = [addresses.slice(0, 3), addresses.slice(3)]
  const flags = ['--status-addr=', ...quickConfigFlags(root), '--join', pd.join(',')]
  const start = (command: string, at: number) =>
    startNode({ command, flags: [...flags, '-s', `${root}/${at}`, '--pd-addr', pd[at]!, '--addr', stores[at]!] })
  const nodes = await Promise.all(pd.map((_, at) => start(older, at)))
  await waitForReplicas(pd, 3)
  const http = new PdHttpClient({ endpoints: pd })
  await using client = await connect({ pd })
  const load = new Load(client)
  test.onTestFinished(() => load.stop().then(() => {}))

  let last = { id: 0, timestamp: 0n, revision: 0 }
  /** Makes a node the PD leader, and has it change the replicated state. */
  async function lead(at: number): Promise<void> {
    const transfer = () => http.change('POST', `/leader/transfer/pd-${pd[at]}`, undefined).then(() => true)
    await expect.poll(transfer, { interval: 250 }).toBe(true)
    await withPd(pd, async (it) => {
      expect(await it.records.replace('upgrade', last.revision, `${at}`)).toBe(true)
      const { revision } = (await it.records.read('upgrade'))[0]!
      const next = { id: await it.allocateIds(1), timestamp: await it.timestamps(1), revision }
      for (const field of ['id', 'timestamp', 'revision'] as const) expect(next[field]).toBeGreaterThan(last[field])
      last = next
    })
    await load.progress()
  }
  async function restart(command: string, at: number): Promise<void> {
    const drain = async (flag: string) => {
      const exit = await NodeProcess.run({
        command: newer,
        subcommand: 'drain',
        flags: [stores[at]!, '--pd', pd.join(','), flag],
      })
      expect(exit).toMatchObject({ code: 0 })
    }
    await drain('--wait')
    expect(await nodes[at]!.stop('SIGTERM')).toMatchObject({ code: 0 })
    await load.progress()
    nodes[at] = await start(command, at)
    await drain('--until-back')
    await lead(at)
  }

  await lead(0)
  await restart(newer, 0)
  await lead(1)
  await restart(older, 0)
  await restart(newer, 0)
  await restart(newer, 1)
  await lead(2)
  await restart(newer, 2)

  for (const [writer, count] of (await load.stop()).entries()) {
    const rounds = Array.from({ length: count }, (_, round) => `${round}`)
    const txnValues = await client.txn((txn) => Promise.all(rounds.map((round) => txn.get(`txn-${writer}-${round}`))))
    expect(txnValues.map((value) => text(value)?.trimEnd())).toEqual(rounds)
    expect((await Promise.all(rounds.map((round) => client.raw.get(`raw-${writer}-${round}`)))).map(text)).toEqual(
      rounds,
    )
  }
})
