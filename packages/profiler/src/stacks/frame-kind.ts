import type { Frame } from './profile-builder.ts'

/** A function as displayed. Two frames are the same function if their name and file match. */
export interface FunctionInfo {
  readonly name: string
  /** Empty for native code. */
  readonly file: string
  /**
   * The origin of a function's code:
   *
   * - `source`: the application itself.
   * - `package`: a package in `node_modules`.
   * - `node`: Node's JavaScript internals.
   * - `wasm`: WebAssembly.
   * - `native`: native code, such as system calls and the garbage collector.
   */
  readonly kind: 'source' | 'package' | 'node' | 'wasm' | 'native'
}

/** Display names for V8's pseudo-frames. */
const nativeNames: Readonly<Record<string, string>> = {
  '(program)': 'native code and system calls',
  '(garbage collector)': 'garbage collector',
  '(idle)': 'waiting',
  '(external)': 'memory outside V8, such as buffers',
}

const wasmFile = 'WebAssembly'
const packagesDirectory = 'node_modules/'

/**
 * Returns the function of a frame. V8 gives each wrapper between JavaScript and WebAssembly its own name, such as
 * `js-to-wasm:i:i`. This function maps all of them to one name. The wrappers' samples often include time spent in small
 * WebAssembly functions that V8 has inlined.
 */
export function toFunctionInfo(frame: Pick<Frame, 'name' | 'file'>): FunctionInfo {
  const { name: rawName, file } = frame
  // `@datadog/pprof` heap profiles put the line number in the names of anonymous functions. Strip it, because it
  // differs between application versions.
  const name = rawName.replace(/^\(anonymous:.*\)$/, '(anonymous)')
  if (/^(js-to-wasm|wasm-to-js)\b/.test(name))
    return { name: 'call between JavaScript and WebAssembly', file: wasmFile, kind: 'wasm' }
  if (file.startsWith('wasm://')) {
    // The file name contains a hash of the WebAssembly module, which differs between application versions. Keep the
    // hash only for unnamed functions, whose indexes are unique only within one WebAssembly module.
    const isNamed = !/^wasm-function\[\d+\]$/.test(name)
    return { name, file: isNamed ? wasmFile : `${wasmFile} ${file.slice(file.lastIndexOf('/') + 1)}`, kind: 'wasm' }
  }
  if (file === '') return { name: nativeNames[name] ?? name, file, kind: 'native' }
  if (file.startsWith('node:')) return { name, file, kind: 'node' }
  const path = file.replaceAll('\\', '/')
  const packagesOffset = path.lastIndexOf(packagesDirectory)
  // The installation path is irrelevant and differs between nodes.
  if (packagesOffset >= 0) return { name, file: path.slice(packagesOffset + packagesDirectory.length), kind: 'package' }
  return { name, file, kind: 'source' }
}
