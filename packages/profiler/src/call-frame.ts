import type { Runtime } from 'node:inspector'
import { locatorOf } from './source-maps.ts'
import type { Frame } from './stacks/profile-builder.ts'

/**
 * Converts a V8 call frame to a `Frame`, whose `line` is the function's first line (one-based) in its source.
 * WebAssembly functions keep the names that V8 reports.
 */
export function toFrame({
  functionName,
  url,
  lineNumber,
  columnNumber,
}: Pick<Runtime.CallFrame, 'functionName' | 'url' | 'lineNumber' | 'columnNumber'>): Frame {
  const frame = locatorOf(url)(functionName, lineNumber, columnNumber)
  return functionName === '' ? { ...frame, name: '(anonymous)' } : frame
}
