import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { systemClock } from '@stratakv/core'
import { runCommand, startServer } from '../kv/process.ts'
import { startEtcd } from '../kv/servers.ts'
import { putAndGetEtcd, putAndGetTikv } from './first-request.ts'
import { runNodeTrial } from './node-trial.ts'
import type { Trial } from './trial.ts'

const clock = systemClock()
/** Path of the `stratakv` executable built from this commit. */
export const commandPath = fileURLToPath(new URL('../../../packages/stratakv/dist/main.js', import.meta.url))
const firstTrialPath = fileURLToPath(new URL('./first-node-trial.js', import.meta.url))
export const firstReadPath = fileURLToPath(new URL('./first-read-trial.js', import.meta.url))

/** Runs a trial in this process, which earlier trials have warmed up. */
export async function warmNodeTrial(): Promise<Trial> {
  return runNodeTrial(clock)
}

/** The first trial of a fresh process. */
export interface FirstNodeTrial extends Trial {
  /** Time to load the packages, before the trial. */
  readonly loadedMs: number
}

/** Runs a trial in a fresh process that has only loaded the packages, like the first test in a test file. */
export async function firstNodeTrial(): Promise<FirstNodeTrial> {
  return JSON.parse(await runCommand(process.execPath, [firstTrialPath], '.')) as FirstNodeTrial
}

/** From the import of `@stratakv/kv` to the result of the first read. */
export interface FirstReadTrial {
  readonly elapsedMs: number
  /** Of all threads. */
  readonly cpuMs: number
}

/** Opens `location` in a fresh process. @param isExisting whether an earlier trial has written to it */
export async function firstReadTrial(script: string, location: string, isExisting: boolean): Promise<FirstReadTrial> {
  const trial = JSON.parse(await runCommand(process.execPath, [script, location], '.'))
  if (trial.isFound !== isExisting) throw new Error(`the first read of ${location} returned a wrong value`)
  return trial
}

export interface ProcessTrial extends Trial {
  /** From the start until the process reports that it is ready. */
  readonly readyMs: number
}

/**
 * Runs `stratakv playground --memory` as a separate process, including its start-up.
 *
 * @param command path of the built `stratakv` executable
 */
export async function playgroundTrial(command: string): Promise<ProcessTrial> {
  const startedAt = clock.now()
  const server = await startServer({
    command: process.execPath,
    args: [command, 'playground', '--memory', '--base-port', '0'],
    cwd: '.',
    readyText: 'Ctrl-C',
  })
  const readyMs = clock.now() - startedAt
  const address = /placement driver\s+(\S+)/.exec(server.output)?.[1]
  if (address === undefined) throw new Error(`no PD address in the server output:\n${server.output}`)
  await putAndGetTikv(address)
  const respondedAt = clock.now()
  await server.stop()
  return { readyMs, respondedMs: respondedAt - startedAt, stoppedMs: clock.now() - respondedAt }
}

/** Runs a single-member etcd under `directory`. It starts empty, like the node. */
export async function etcdTrial(directory: string): Promise<Trial> {
  const dataDirectory = mkdtempSync(join(directory, 'etcd-'))
  const startedAt = clock.now()
  const server = await startEtcd(dataDirectory)
  await putAndGetEtcd(server.address)
  const respondedAt = clock.now()
  await server.stop()
  const stoppedAt = clock.now()
  rmSync(dataDirectory, { recursive: true })
  return { respondedMs: respondedAt - startedAt, stoppedMs: stoppedAt - respondedAt }
}
