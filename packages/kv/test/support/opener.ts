import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Database } from '@stratakv/kv'
import type { Queue } from '@stratakv/kv/queue'
import { build } from 'esbuild'
import { onTestFinished } from 'vitest'

let bundle: Promise<string> | undefined

/** A module with the exports of kv and its queue, and with its own copy of all packages. It loads much faster than the sources. */
export function bundledKv(): Promise<string> {
  const outfile = join(import.meta.dirname, `../../../../node_modules/.cache/kv-test/kv-${process.pid}.mjs`)
  const contents = "export * from '@stratakv/kv'; export * from '@stratakv/kv/queue'"
  bundle ??= build({
    stdin: { contents, resolveDir: import.meta.dirname },
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['stratakv-source'],
    target: 'node26',
    logLevel: 'error',
  }).then(() => outfile)
  return bundle
}

export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'stratakv-kv-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true, maxRetries: 5 }))
  return path
}

/** The process that holds the lock of a directory, or held it when it was killed. */
export function ownerOf(directory: string): number {
  return Number(/\d+/.exec(readFileSync(join(directory, 'LOCK'), 'utf8'))?.[0])
}

/** What a function that runs in another process gets. It cannot use the variables around it. */
export interface OpenerContext {
  // biome-ignore lint/suspicious/noExplicitAny: each test has its own values
  readonly db: Database<any>
  readonly Queue: typeof Queue
  readonly fs: typeof import('node:fs')
}

/** Another process that has a database open. It is killed at the end of the test. */
export class Opener {
  readonly child: ChildProcess
  readonly exited: Promise<unknown[]>
  #callCount = 0

  private constructor(child: ChildProcess) {
    this.child = child
    this.exited = once(child, 'exit')
  }

  /** Resolves without waiting for `open`. Calls of `run` wait for it. */
  static async start(location: string, options: object = {}): Promise<Opener> {
    const args = [await bundledKv(), location, JSON.stringify(options)]
    const opener = new Opener(fork(join(import.meta.dirname, 'opener-process.mjs'), args, { execArgv: [] }))
    onTestFinished(() => opener.kill())
    return opener
  }

  static async open(location: string, options?: object): Promise<Opener> {
    const opener = await Opener.start(location, options)
    await opener.run(() => {})
    return opener
  }

  /** Runs `work` in the process. The argument and the result must be JSON. */
  run<Argument, T>(work: (context: OpenerContext, argument: Argument) => T, argument?: Argument): Promise<Awaited<T>> {
    const id = this.#callCount++
    return new Promise((resolve, reject) => {
      const onMessage = (message: { id: number; result: Awaited<T>; error?: object }) => {
        if (message.id !== id) return
        this.child.off('message', onMessage)
        if (message.error === undefined) resolve(message.result)
        else reject(Object.assign(new Error(), message.error))
      }
      this.child.on('message', onMessage).send({ id, source: `${work}`, argument }, () => {})
      void this.exited.then((status) => reject(new Error(`the process has exited: ${status}`)))
    })
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL')
    await this.exited
  }
}
