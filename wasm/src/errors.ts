import { StrataError } from '@stratakv/core'

/** The bytes are not a memcomparable encoding. */
export class MemcomparableError extends StrataError {
  readonly code = 'WASM_MEMCOMPARABLE_MALFORMED'
  /** Offset of the invalid byte, or the input's length if it is truncated. */
  readonly offset: number
  /**
   * `truncated`: the input ends before the last group is complete. `marker`: a marker byte is below 0xF7. `padding`: a
   * padding byte is not zero.
   */
  readonly reason: 'truncated' | 'marker' | 'padding'

  constructor(offset: number, reason: MemcomparableError['reason']) {
    super(`malformed memcomparable bytes at offset ${offset} (${reason} error)`)
    this.offset = offset
    this.reason = reason
  }
}

/** The kernels' WebAssembly memory would have to grow beyond its limit. The memory is left unchanged. */
export class KernelMemoryError extends StrataError {
  readonly code = 'WASM_MEMORY_LIMIT'
  /** Size that the memory would need. */
  readonly memoryBytes: number
  /** The configured memory limit. */
  readonly maxMemoryBytes: number

  constructor(memoryBytes: number, maxMemoryBytes: number) {
    super(`cannot grow WebAssembly memory to ${memoryBytes} bytes: maxMemoryBytes is ${maxMemoryBytes}`)
    this.memoryBytes = memoryBytes
    this.maxMemoryBytes = maxMemoryBytes
  }
}

/** A WebAssembly memory cannot be created, usually because the address space of the process is limited. */
export class AddressSpaceError extends StrataError {
  readonly code = 'WASM_ADDRESS_SPACE'

  constructor(cause: unknown) {
    super(
      'cannot allocate a WebAssembly memory, for which Node.js reserves up to 10 GB of address space: ' +
        'run node with --disable-wasm-trap-handler --wasm-max-mem-pages=4096, or raise the limit of ulimit -v',
      { cause },
    )
  }
}
