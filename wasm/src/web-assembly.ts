/**
 * The subset of the WebAssembly JavaScript API used here. Node's type declarations omit it, and including the DOM
 * declarations would allow accidental use of DOM APIs.
 */
export interface WebAssemblyApi {
  readonly Module: new (bytes: Uint8Array<ArrayBuffer>) => WasmModule
  readonly Instance: new (module: WasmModule, imports?: WasmImports) => { readonly exports: unknown }
  /** `initial` is in pages of 64 KiB. */
  readonly Memory: new (descriptor: {
    readonly initial: number
  }) => WasmMemory
  validate(bytes: Uint8Array<ArrayBuffer>): boolean
  compile(bytes: Uint8Array<ArrayBuffer>): Promise<WasmModule>
}

declare const wasmModule: unique symbol

/** A compiled, stateless WebAssembly module. */
export interface WasmModule {
  readonly [wasmModule]: true
}

/** Linear memory. Growing it detaches `buffer` and every view over it. */
export interface WasmMemory {
  readonly buffer: ArrayBuffer
  /** Adds pages of 64 KiB and returns the previous page count. Throws `RangeError` past the limit. */
  grow(pageCount: number): number
}

/** Imports of a module. */
export interface WasmImports {
  readonly env: { readonly memory: WasmMemory }
}

export interface WasmGlobal {
  readonly value: number
}

/**
 * Returns the global `WebAssembly` object. It is looked up lazily, so that importing this package has no side effects.
 */
export function webAssembly(): WebAssemblyApi {
  return (globalThis as unknown as { readonly WebAssembly: WebAssemblyApi }).WebAssembly
}
