import { StrataError } from '@stratakv/core'

/** A decoder allocated far more memory than its input justifies: it trusted a length field before checking it. */
class AllocationError extends StrataError {
  readonly code = 'FUZZ_ALLOCATION'
  readonly elementCount: number
  readonly maxElementCount: number
  constructor(elementCount: number, maxElementCount: number) {
    super(`allocation of ${elementCount} elements exceeds the limit of ${maxElementCount} for this input`)
    this.elementCount = elementCount
    this.maxElementCount = maxElementCount
  }
}

/** The allocation limit, in elements of any width: a base amount plus an amount per input byte. */
const baseElementLimit = 64 * 1024
const elementsPerInputByte = 64

/**
 * Checks the size of allocations by array and buffer constructors, and by `repeat`, `padStart` and `padEnd` of strings.
 */
export interface AllocationGuard {
  /** Sets the limit for an input of this many bytes. */
  setInputSize(inputBytes: number): void
}

type Constructor = new (...args: never[]) => object

/**
 * Patches the global constructors for the lifetime of this thread. Use it only on a thread that runs nothing but the
 * fuzzer.
 */
export function installAllocationGuard(): AllocationGuard {
  let maxElementCount = Number.POSITIVE_INFINITY
  const check = (length: unknown) => {
    if (typeof length === 'number' && length > maxElementCount) throw new AllocationError(length, maxElementCount)
  }
  const names = [
    'Array',
    'ArrayBuffer',
    'Uint8Array',
    'Uint16Array',
    'Uint32Array',
    'BigUint64Array',
    'DataView',
  ] as const
  for (const name of names) {
    const original = globalThis[name] as unknown as Constructor
    const guarded: Constructor = new Proxy(original, {
      construct(target, args, newTarget): object {
        check(args[0])
        // Subclasses (Buffer is one) keep their own prototype.
        return Reflect.construct(target, args, newTarget === guarded ? target : newTarget)
      },
    })
    Object.defineProperty(globalThis, name, { value: guarded, writable: true, configurable: true })
  }
  for (const name of ['repeat', 'padStart', 'padEnd'] as const) {
    const original = String.prototype[name] as (this: string, length: number, fill?: string) => string
    String.prototype[name] = function (this: string, length: number, fill?: string): string {
      check(name === 'repeat' ? length * this.length : length)
      return original.call(this, length, fill)
    } as never
  }
  return {
    setInputSize(inputBytes) {
      maxElementCount = baseElementLimit + inputBytes * elementsPerInputByte
    },
  }
}
