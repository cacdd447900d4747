import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { systemClock } from '@stratakv/core'
import { runProgram, startServer } from '../kv/process.ts'
import { startEtcd } from '../kv/servers.ts'
import { putAndGetEtcd, putAndGetTikv } from './first-request.ts'
import { runNodeTurn } from './node-turn.ts'
import type { Turn } from './turn.ts'

const clock = systemClock()
/** The built command of this commit. */
export const commandPath = fileURLToPath(new URL('../../../packages/stratakv/dist/main.js', import.meta.url))
const firstTurnPath = fileURLToPath(new URL('./first-node-trial.js', import.meta.url))

/** Runs a node in this process, which has already run others. */
export async function warmNodeTurn(): Promise<Turn> {
  return runNodeTurn(clock)
}

/** The first trial of a fresh process. */
export interface NodeTurn extends Turn {
  /** Time to load the packages, before the trial. */
  readonly loadedMs: number
}

/** Runs the first node of a process that has only loaded the packages, as the first test of a file does. */
export async function firstNodeTurn(): Promise<NodeTurn> {
  return JSON.parse(await runProgram(process.execPath, [firstTurnPath], '.')) as NodeTurn
}

export interface ProcessTurn extends Turn {
  /** From the start until the process reports that it is ready. */
  readonly readyMs: number
}

/**
 * Runs `stratakv playground --memory` as a separate process, including its start-up. @param command path of the built
 * command
 */
export async function playgroundTurn(command: string): Promise<ProcessTurn> {
  const startedAt = clock.now()
  const server = await startServer({
    command: process.execPath,
    args: [command, 'playground', '--memory', '--base-port', '0'],
    cwd: '.',
    readyText: 'Ctrl-C',
  })
  const readyMs = clock.now() - startedAt
  const address = /placement driver\s+(\S+)/.exec(server.output)?.[1]
  if (address === undefined) throw new Error(`no address in:\n${server.output}`)
  await putAndGetTikv(address)
  const answeredAt = clock.now()
  await server.stop()
  return { readyMs, answeredMs: answeredAt - startedAt, stoppedMs: clock.now() - answeredAt }
}

/** Runs a single-member etcd under `directory`. It starts empty, like the node. */
export async function etcdTurn(directory: string): Promise<Turn> {
  const data = mkdtempSync(join(directory, 'etcd-'))
  const startedAt = clock.now()
  const server = await startEtcd(data)
  await putAndGetEtcd(server.address)
  const answeredAt = clock.now()
  await server.stop()
  const stoppedAt = clock.now()
  rmSync(data, { recursive: true })
  return { answeredMs: answeredAt - startedAt, stoppedMs: stoppedAt - answeredAt }
}
