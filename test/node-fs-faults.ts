import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expectNoLeakAtAnyFault, type FaultInjector } from '@stratakv/testkit/internal'
import { vi } from 'vitest'
import { defaultWriteSyscalls } from '../packages/file-io/src/write-fully.ts'

/** Only Linux lists the open files of a process with their paths. */
export const canListOpenFiles = process.platform === 'linux'

const pathCalls = 'open stat lstat statfs readdir readFile writeFile copyFile mkdir mkdtemp rename link symlink'
const descriptorCalls = 'read write writev fstat fsync fdatasync ftruncate truncate sync datasync'
/** These take effect before they fail, so whatever remains afterwards is the fault of the caller. */
const releasingCalls = ['close', 'rm']
const calls = [...`${pathCalls} ${descriptorCalls} chmod unlink rmdir`.split(' '), ...releasingCalls]

const { mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, realpathSync, rmSync } = fs

/**
 * Like `expectNoLeakAtAnyFault`, for code that uses `node:fs` directly. Each run gets a new directory, with a copy of `template` if
 * there is one. Only the calls in it and in the temporary directory fail. Leaks are those that the kernel lists, so they
 * include Unix sockets, and the files of native code, whose calls never fail. The temporary directory must also be empty after each run.
 */
export async function expectNoLeakAtAnyNodeFsFault(
  scenario: (directory: string) => Promise<unknown>,
  template?: string,
): Promise<number> {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'stratakv-faults-')))
  let runCount = 0
  const run = async (faults?: FaultInjector) => {
    const parent = join(root, `${runCount++}/`)
    const [directory, temporary] = [join(parent, 'data'), join(parent, 'tmp')]
    for (const path of [directory, temporary]) mkdirSync(path, { recursive: true })
    if (template !== undefined) fs.cpSync(template, directory, { recursive: true })
    vi.stubEnv('TMPDIR', temporary)
    const injection = faults && new Injection(faults, parent)
    try {
      await scenario(directory)
    } finally {
      await injection?.end()
      const openFiles = readdirSync('/proc/self/fd').map((fd) => pathOf(Number(fd)))
      const socketPaths = readFileSync('/proc/net/unix', 'utf8').match(/\/.*/g) ?? []
      const leaked = [...openFiles, ...socketPaths, ...readdirSync(temporary).map((name) => join(temporary, name))]
      for (const path of leaked) if (path.startsWith(parent)) faults?.open.add({ name: path.slice(parent.length) })
    }
  }
  try {
    // Modules must be loaded before the first injection, because they may keep the functions that they import.
    await run()
    return await expectNoLeakAtAnyFault(run)
  } finally {
    vi.unstubAllEnvs()
    rmSync(root, { recursive: true })
  }
}

/** The path that the first argument of a call refers to. */
function pathOf(target: unknown): string {
  const path = typeof target === 'number' ? `/proc/self/fd/${target}` : String(target)
  try {
    return path.startsWith('/proc/self/fd/') ? readlinkSync(path) : path
  } catch {
    return path
  }
}

type Call = (...args: unknown[]) => unknown

/** Replaces the functions of `node:fs` until `end`. */
class Injection {
  readonly #faults: FaultInjector
  readonly #parent: string
  /** These also keep each FileHandle alive, because the garbage collector would close a leaked one. */
  readonly #restorers: (() => void)[] = []
  readonly #inFlight: Promise<unknown>[] = []
  /** No later call below these paths fails, because Node implements `rm` with the functions that are replaced here. */
  readonly #removedPaths: string[] = []

  constructor(faults: FaultInjector, parent: string) {
    this.#faults = faults
    this.#parent = parent
    for (const name of calls) {
      this.#replace(fs, `${name}Sync`, (call, args) => this.#callSync(name, call, args))
      this.#replace(fs.promises, name, (call, args) => this.#callAsync(name, args[0], () => call(...args)))
      for (const object of [fs, defaultWriteSyscalls])
        this.#replace(object, name, (call, args) => this.#callWithCallback(name, call, args))
    }
    syncBuiltinESMExports()
  }

  /** Waits for the calls that the scenario has not awaited. */
  async end(): Promise<void> {
    while (this.#inFlight.length > 0) await Promise.allSettled(this.#inFlight.splice(0))
    for (const restore of this.#restorers) restore()
    syncBuiltinESMExports()
  }

  #replace(object: object, name: string, handle: (call: Call, args: unknown[]) => unknown): void {
    const original: Call | undefined = Reflect.get(object, name)
    if (original === undefined) return
    // A proxy keeps the properties that `promisify` reads.
    Reflect.set(object, name, new Proxy(original, { apply: (call, self, args) => handle(call.bind(self), args) }))
    this.#restorers.push(() => Reflect.set(object, name, original))
  }

  #nextError(name: string, target: unknown): Error | undefined {
    const path = pathOf(target)
    if (typeof target !== 'number' && this.#removedPaths.some((removed) => `${path}/`.startsWith(removed)))
      return undefined
    if (name === 'rm') this.#removedPaths.push(`${path}/`)
    if (!path.startsWith(this.#parent) || !this.#faults.shouldFail(name, path.slice(this.#parent.length))) return
    return Object.assign(new Error(`EIO: i/o error, ${name}`), { code: 'EIO', errno: -5, syscall: name })
  }

  #callSync(name: string, call: Call, args: unknown[]): unknown {
    const error = this.#nextError(name, args[0])
    if (error === undefined) return call(...args)
    if (releasingCalls.includes(name)) call(...args)
    throw error
  }

  #callWithCallback(name: string, call: Call, args: unknown[]): void {
    const callback = args.pop() as Call
    const error = this.#nextError(name, args[0])
    const isSkipped = error !== undefined && !releasingCalls.includes(name)
    const done = new Promise<unknown[]>((resolve) =>
      isSkipped ? resolve([]) : call(...args, (...results: unknown[]) => resolve(results)),
    )
    this.#inFlight.push(done.then((results) => (error === undefined ? callback(...results) : callback(error))))
  }

  async #callAsync(name: string, target: unknown, call: () => unknown): Promise<unknown> {
    const error = this.#nextError(name, target)
    if (error !== undefined && !releasingCalls.includes(name)) throw error
    // Syncs would take most of the time, and no test here needs them.
    const done = Promise.resolve(name === 'sync' || name === 'datasync' ? undefined : call())
    this.#inFlight.push(done)
    const result = await done
    if (error !== undefined) throw error
    if (name !== 'open') return result
    const handle = result as fs.promises.FileHandle
    for (const method of calls)
      this.#replace(handle, method, (call, args) => this.#callAsync(method, handle.fd, () => call(...args)))
    return handle
  }
}
