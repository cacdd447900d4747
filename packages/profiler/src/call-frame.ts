import type { Runtime } from 'node:inspector'
import type { Frame } from './stacks/profile-builder.ts'

/**
 * Converts a V8 call frame to a `Frame`, whose `line` is the function's first line (one-based). WebAssembly functions
 * keep the names that V8 reports.
 */
export function toFrame({
  functionName,
  url,
  lineNumber,
}: Pick<Runtime.CallFrame, 'functionName' | 'url' | 'lineNumber'>): Frame {
  return { name: functionName || '(anonymous)', file: url.replace(/^file:\/\//, ''), line: lineNumber + 1 }
}
