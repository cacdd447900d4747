import { concatBytes, FileIoError, type FileSystem, type Random, randomBelow } from '@stratakv/core'
import { checkArgument, fileError, is } from '@stratakv/core/internal'
import {
  type ArmedFileFault,
  type Fault,
  type FileFaultRule,
  fileFaultRuleCheck,
  RuleState,
  randomPrefixLength,
} from './file-fault-rule.ts'
import { type FileCall, InterceptedFileSystem } from './intercepted-file-system.ts'

/** The initial rules of a {@link FaultyFileSystem}, and its randomness. */
export interface FaultyFileSystemOptions {
  /**
   * RNG that selects the failing calls of rules with a `probability`, the length of partial writes, and the bit to
   * flip.
   */
  readonly random: Random
  /** Rules that are active from the start. */
  readonly rules?: readonly FileFaultRule[]
}

/** A file system wrapper that injects faults according to rules. Without rules, it only forwards calls. */
export interface FaultyFileSystem extends FileSystem {
  readonly inner: FileSystem
  /**
   * The active rules. Each call is matched against the rules in this order until one fires. Later rules do not see that
   * call, so their match counts do not increase.
   */
  readonly armed: readonly ArmedFileFault[]
  arm(rule: FileFaultRule): ArmedFileFault
  /** Lists the rules, one per line, with how often each has fired. */
  toString(): string
}

const faultyFileSystemOptionsCheck = is.object<FaultyFileSystemOptions>({
  random: is.random,
  rules: is.optional(is.arrayOf(fileFaultRuleCheck)),
})

/** Wraps a file system to inject faults into the operations that match its rules. */
export function faultyFileSystem(inner: FileSystem, options: FaultyFileSystemOptions): FaultyFileSystem {
  checkArgument('inner', inner, is.fileSystem)
  checkArgument('options', options, faultyFileSystemOptionsCheck)
  return new FaultyFileSystemImpl(inner, options)
}

const sectorBytes = 512

class FaultyFileSystemImpl extends InterceptedFileSystem implements FaultyFileSystem {
  readonly #random: Random
  #armed: readonly RuleState[] = []

  constructor(inner: FileSystem, { random, rules = [] }: FaultyFileSystemOptions) {
    super(inner, (call, run) => this.#applyFault(call, run))
    this.#random = random
    for (const rule of rules) this.arm(rule)
  }

  get armed(): readonly ArmedFileFault[] {
    return this.#armed
  }

  arm(rule: FileFaultRule): ArmedFileFault {
    const state = new RuleState(rule, (disarmed) => {
      this.#armed = this.#armed.filter((other) => other !== disarmed)
    })
    this.#armed = [...this.#armed, state]
    return state
  }

  override toString(): string {
    return ['faulty file system', ...this.#armed.map(String)].join('\n  ')
  }

  async #applyFault<T>(call: FileCall, run: () => Promise<T>): Promise<T> {
    const fault = this.#armed.find((state) => state.shouldFire(call, this.#random))?.rule.fault
    if (fault === undefined) return run()
    switch (fault.type) {
      case 'error':
        await this.#writePartially(call, (data) => [[0, randomPrefixLength(data.length, this.#random)]])
        throw createInjectedError(fault, call)
      case 'torn-write':
        await this.#writePartially(call, (data, offset) => this.#pickRandomSectors(data.length, offset))
        throw new FileIoError(call.path, call.operation, 'EIO')
      case 'short-read': {
        const readCount = Number(await run())
        // Report at least one byte fewer than was read, unless the read returned no bytes.
        return randomBelow(this.#random, Math.max(1, readCount)) as T
      }
      case 'flip-bit': {
        const result = await run()
        const readCount = Number(result)
        if (readCount > 0) {
          const bit = randomBelow(this.#random, readCount * 8)
          call.target![bit >> 3]! ^= 1 << (bit & 7)
        }
        return result
      }
      case 'skip-sync':
        // `skip-sync` is valid only for `sync` and `syncDirectory`, which return nothing.
        return undefined as T
    }
  }

  /**
   * Performs part of a `write` or `append` call: writes only the ranges `[start, end)` of the data that `chooseRanges`
   * returns. Does nothing for other operations.
   */
  async #writePartially(
    call: FileCall,
    chooseRanges: (data: Uint8Array, offset: number) => [number, number][],
  ): Promise<void> {
    const { file, chunks } = call
    if (file === undefined || chunks === undefined) return
    const data = concatBytes(...chunks)
    const offset = call.offset ?? (await file.sizeBytes())
    for (const [start, end] of chooseRanges(data, offset)) {
      if (end > start) await file.writeAt([data.subarray(start, end)], offset + start)
    }
  }

  #pickRandomSectors(lengthBytes: number, offset: number): [number, number][] {
    const kept: [number, number][] = []
    for (let start = 0; start < lengthBytes;) {
      const end = Math.min(lengthBytes, start + sectorBytes - ((offset + start) % sectorBytes))
      if (randomBelow(this.#random, 2) === 0) kept.push([start, end])
      start = end
    }
    return kept
  }
}

function createInjectedError(fault: Fault & { readonly type: 'error' }, { path, newPath, operation }: FileCall): Error {
  return fileError(fault.errno, fault.errno === 'EEXIST' ? (newPath ?? path) : path, operation)
}
