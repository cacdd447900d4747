import { FileIoError, type FileSystem } from '@stratakv/core'
import { InterceptedFileSystem } from './intercepted-file-system.ts'

/** Fails one call of a scenario, or all calls from that one on, and records what the scenario has left open. */
export class FaultInjector {
  /** The resources that are open. A scenario may add those that `wrap` does not see. */
  readonly open = new Set<{ readonly name: string }>()
  /** The first call that has failed. */
  firstFault: string | undefined
  /** True if all calls after the first fault fail too. */
  readonly isLasting: boolean
  #remainingCount: number

  constructor(nth: number, isLasting: boolean) {
    this.#remainingCount = nth
    this.isLasting = isLasting
  }

  /** Counts a call, and returns whether it has to fail. */
  shouldFail(operation: string, path: string): boolean {
    if (--this.#remainingCount === 0) this.firstFault = `${operation} of ${path}`
    return this.isLasting ? this.#remainingCount <= 0 : this.#remainingCount === 0
  }

  /** Injects the faults into `inner`. A failed `close` or `release` still frees its resource, as on Linux. */
  wrap(inner: FileSystem): FileSystem {
    const check = (operation: string, path: string) => {
      if (this.shouldFail(operation, path)) throw new FileIoError(path, operation, 'EIO')
    }
    return new InterceptedFileSystem(inner, async ({ operation, path }, run) => {
      if (operation === 'close') return run()
      check(operation, path)
      const result = await run()
      if (operation !== 'open' && operation !== 'lock') return result

      const [kind, method] = operation === 'open' ? (['file', 'close'] as const) : (['lock', 'release'] as const)
      const resource = result as Record<typeof method, () => Promise<void>>
      const free = resource[method].bind(resource)
      const entry = { name: `${kind} ${path}` }
      this.open.add(entry)
      resource[method] = async () => {
        await free()
        if (this.open.delete(entry)) check(method, path)
      }
      return result
    })
  }
}

/**
 * Runs `scenario` twice for each of its file calls: once with only that call failing, and once with all later calls
 * failing too. The scenario must close what it has opened. After a fault it may throw any error but a failed assertion
 * or a TypeError.
 *
 * @returns the number of calls of a run without a fault
 * @throws an error that lists the runs that left a resource open
 */
export async function expectNoLeakAtAnyFault(scenario: (faults: FaultInjector) => Promise<unknown>): Promise<number> {
  const leaks: string[] = []
  for (let nth = 1; ; nth++) {
    for (const isLasting of [false, true]) {
      const faults = new FaultInjector(nth, isLasting)
      const describe = () => `call ${nth}${isLasting ? ' and later' : ''} (${faults.firstFault ?? 'no fault'})`
      await scenario(faults).catch((cause) => {
        if (faults.firstFault === undefined || cause instanceof TypeError || cause.name === 'AssertionError')
          throw new Error(`the scenario has failed at ${describe()}`, { cause })
      })
      if (faults.open.size > 0) leaks.push(`${describe()}: ${[...faults.open].map(({ name }) => name).join(', ')}`)
      if (faults.firstFault !== undefined) continue
      if (leaks.length > 0) throw new Error(`${leaks.length} runs have leaked:\n${leaks.join('\n')}`)
      return nth - 1
    }
  }
}
