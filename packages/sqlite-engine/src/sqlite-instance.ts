import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { GiB, KiB, MiB, StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import '../wasm-file.cjs'
import { allocateLinearMemory } from '@stratakv/wasm/internal'
import { type WasmModule, type WasmTable, webAssembly } from './web-assembly.ts'

/*
 * This engine calls the C API of SQLite's own WebAssembly build. That package's JavaScript layer is made for browsers:
 * it sets globals, cannot be bundled for Node, and converts the arguments of every call. The binary's imports are not a
 * stable API, so the version is pinned.
 */

/** SQLite's WebAssembly file is missing, or cannot be compiled. */
export class SqliteUnavailableError extends StrataError {
  readonly code = 'SQLITE_UNAVAILABLE'
  constructor(cause: unknown) {
    const detail = errorMessage(cause).split('\n')[0]
    super(`cannot load SQLite (${detail}). A bundle needs @stratakv/sqlite-engine installed next to it`, { cause })
  }
}

type FunctionName =
  | 'bind_blob'
  | 'bind_double'
  | 'bind_null'
  | 'changes'
  | 'column_blob'
  | 'column_bytes'
  | 'column_double'
  | 'column_type'
  | 'errmsg'
  | 'exec'
  | 'file_control'
  | 'free'
  | 'get_autocommit'
  | 'malloc'
  | 'open_v2'
  | 'prepare_v2'
  | 'reset'
  | 'step'
  | 'vfs_register'

/** See https://sqlite.org/c3ref/funclist.html. A pointer is an offset into the instance's memory. */
export type SqliteApi = Readonly<Record<`sqlite3_${FunctionName}`, (...args: number[]) => number>> & {
  sqlite3_last_insert_rowid(connection: number): bigint
  __wasm_call_ctors(): void
  readonly __indirect_function_table: WasmTable
}

/** The encodings of WebAssembly's value types. An `i64` is a bigint in JavaScript. */
export const [i32, i64] = [0x7f, 0x7e]

const wasmPageBytes = KiB(64)
const initialBytes = MiB(16)
const maxBytes = GiB(2)

const ownManifest = '@stratakv/sqlite-engine/package.json'

let compiled: WasmModule | undefined

/** Compiles SQLite on first use. @throws SqliteUnavailableError */
export function loadSqlite(): WasmModule {
  try {
    compiled ??= new webAssembly.Module(readFileSync(resolveDependency('@sqlite.org/sqlite-wasm/sqlite3.wasm')))
    return compiled
  } catch (cause) {
    throw new SqliteUnavailableError(cause)
  }
}

function resolveDependency(name: string): string {
  // A bundle in CommonJS format has `__filename` instead of `import.meta`.
  const require = createRequire(import.meta.url ?? __filename)
  try {
    return require.resolve(name)
  } catch {
    // In pnpm's layout, a bundle sees only the application's direct dependencies.
    return createRequire(require.resolve(ownManifest)).resolve(name)
  }
}

/** SQLite with a memory of its own, which the garbage collector frees as a whole. */
export class SqliteInstance {
  readonly api: SqliteApi
  /** Any call into SQLite may grow the memory, which replaces these views. */
  bytes: Uint8Array
  view: DataView
  readonly #memory = allocateLinearMemory(
    () =>
      new webAssembly.Memory({
        initial: initialBytes / wasmPageBytes,
        maximum: maxBytes / wasmPageBytes,
      }),
  )

  constructor() {
    const module = loadSqlite()
    this.bytes = new Uint8Array(this.#memory.buffer)
    this.view = new DataView(this.#memory.buffer)
    const imports: Record<string, unknown> = {
      memory: this.#memory,
      emscripten_resize_heap: (wantedBytes: number) => this.#grow(wantedBytes >>> 0),
      // An error leaves the C library without environment variables.
      environ_sizes_get: () => 1,
    }
    // The others are the system calls of SQLite's own VFS, which ours replaces.
    for (const { name } of webAssembly.Module.imports(module))
      imports[name] ??= () => {
        throw new Error(`SQLite has unexpectedly called ${name}`)
      }
    const { exports } = new webAssembly.Instance(module, { env: imports, wasi_snapshot_preview1: imports })
    this.api = exports as unknown as SqliteApi
    this.api.__wasm_call_ctors()
  }

  allocate(length: number): number {
    const pointer = this.api.sqlite3_malloc(length)
    if (pointer === 0) throw new RangeError(`SQLite cannot allocate ${length} bytes`)
    return pointer
  }

  allocateString(text: string): number {
    const bytes = Buffer.from(`${text}\0`)
    const pointer = this.allocate(bytes.length)
    this.bytes.set(bytes, pointer)
    return pointer
  }

  /** Allocates a struct whose members are all ints or pointers. */
  allocateStruct(members: readonly number[]): number {
    const pointer = this.allocate(4 * members.length)
    for (const [index, member] of members.entries()) this.view.setInt32(pointer + 4 * index, member, true)
    return pointer
  }

  readString(pointer: number): string {
    return new TextDecoder().decode(this.bytes.subarray(pointer, this.bytes.indexOf(0, pointer)))
  }

  /** Returns a C function pointer. A table holds only WebAssembly functions, so a minimal module exports `callback` again. */
  addFunction(parameters: readonly number[], callback: (...args: never[]) => number): number {
    const section = (id: number, ...onlyEntry: number[]) => [id, 1 + onlyEntry.length, 1, ...onlyEntry]
    const [name, firstFunction] = [
      [1, 'f'.charCodeAt(0)],
      [0, 0],
    ]
    const types = section(1, 0x60, parameters.length, ...parameters, 1, i32)
    const imports = section(2, ...name, ...name, ...firstFunction)
    const exports = section(7, ...name, ...firstFunction)
    const module = new webAssembly.Module(
      Uint8Array.of(...Buffer.from('\0asm\x01\0\0\0'), ...types, ...imports, ...exports),
    )
    const table = this.api.__indirect_function_table
    const pointer = table.grow(1)
    table.set(pointer, new webAssembly.Instance(module, { f: { f: callback } }).exports.f)
    return pointer
  }

  #grow(wantedBytes: number): boolean {
    const { length } = this.bytes
    try {
      const targetBytes = Math.max(wantedBytes, Math.min(1.25 * length, maxBytes))
      this.#memory.grow(Math.ceil((targetBytes - length) / wasmPageBytes))
    } catch {
      // SQLite fails the statement with SQLITE_NOMEM.
      return false
    }
    this.bytes = new Uint8Array(this.#memory.buffer)
    this.view = new DataView(this.#memory.buffer)
    return true
  }
}
