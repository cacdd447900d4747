export type WasmModule = object

export interface WasmTable {
  /** Returns the index of the first new entry. */
  grow(count: number): number
  set(index: number, value: unknown): void
}

/** The part of the WebAssembly API that is used here. Node's type declarations omit it. */
interface WebAssemblyApi {
  readonly Module: { new (bytes: Uint8Array): WasmModule; imports(module: WasmModule): { readonly name: string }[] }
  readonly Instance: new (module: WasmModule, imports: object) => { readonly exports: Record<string, unknown> }
  /** Sizes are in pages of 64 KiB. */
  readonly Memory: new (limits: {
    initial: number
    maximum: number
  }) => { readonly buffer: ArrayBuffer; grow(count: number): void }
}

export const webAssembly = (globalThis as unknown as { readonly WebAssembly: WebAssemblyApi }).WebAssembly
