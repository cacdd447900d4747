import { checkArgument, is } from '@stratakv/core'
import type { Frame } from './profile-builder.ts'

/**
 * Where the code of a function comes from:
 *
 * - `source`: the program itself.
 * - `package`: a package in `node_modules`.
 * - `node`: the part of Node that is written in JavaScript.
 * - `wasm`: WebAssembly.
 * - `native`: machine code, such as system calls and the garbage collector.
 */
export type FrameKind = 'source' | 'package' | 'node' | 'wasm' | 'native'

/** A function as people read it. Two frames are the same function when name and file are. */
export interface CodeFunction {
  readonly name: string
  /** Empty for machine code. */
  readonly file: string
  readonly kind: FrameKind
}

/** What V8 calls things that are no functions. */
const nativeNames: Readonly<Record<string, string>> = {
  '(program)': 'native code and system calls',
  '(garbage collector)': 'garbage collector',
  '(idle)': 'waiting',
  '(external)': 'memory outside V8, such as buffers',
}

const wasmFile = 'WebAssembly'
const packagesDirectory = 'node_modules/'

/**
 * Names the function of a frame. V8 has an own name for each way in which JavaScript and WebAssembly call each other, such as
 * `js-to-wasm:i:i`. These have one name here. They often stand for small functions of WebAssembly that V8 has put into their callers.
 */
export function functionOf(frame: Pick<Frame, 'name' | 'file'>): CodeFunction {
  checkArgument('frame', frame, is.anyObject)
  const { name: given, file } = frame
  // Heap profiles of `@datadog/pprof` have the line in such names, which differs between versions of a program.
  const name = given.replace(/^\(anonymous:.*\)$/, '(anonymous)')
  if (/^(js-to-wasm|wasm-to-js)\b/.test(name))
    return { name: 'call between JavaScript and WebAssembly', file: wasmFile, kind: 'wasm' }
  if (file.startsWith('wasm://')) {
    // The file has a hash of the module, which differs between versions of a program. Functions without a name need it to be told apart.
    const isNamed = !/^wasm-function\[\d+\]$/.test(name)
    return { name, file: isNamed ? wasmFile : `${wasmFile} ${file.slice(file.lastIndexOf('/') + 1)}`, kind: 'wasm' }
  }
  if (file === '') return { name: nativeNames[name] ?? name, file, kind: 'native' }
  if (file.startsWith('node:')) return { name, file, kind: 'node' }
  const inPackage = file.lastIndexOf(packagesDirectory)
  // Where the program was installed says nothing about a package, and differs between nodes.
  if (inPackage >= 0) return { name, file: file.slice(inPackage + packagesDirectory.length), kind: 'package' }
  return { name, file, kind: 'source' }
}
