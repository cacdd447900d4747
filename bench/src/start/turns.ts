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
const firstTurnPath = fileURLToPath(new URL('./first-node-turn.js', import.meta.url))

/** A node in this process, which has started some before. */
export async function warmNodeTurn(): Promise<Turn> {
  return runNodeTurn(clock)
}

/** What a process of its own tells of its first turn. */
export interface NodeTurn extends Turn {
  /** Loading the packages, before the turn. */
  readonly loadedMs: number
}

/** The first node of a process that has loaded the packages and nothing else: what the first test of a file meets. */
export async function firstNodeTurn(): Promise<NodeTurn> {
  return JSON.parse(await runProgram(process.execPath, [firstTurnPath], '.')) as NodeTurn
}

export interface ProcessTurn extends Turn {
  /** From the start until the process says that it serves. */
  readonly readyMs: number
}

/** `stratakv playground --memory`: a process of its own, from its start on. @param command the built command's file */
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

/** An etcd of one member below `folder`, which is empty at first, as the node is. */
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
