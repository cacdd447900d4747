import { readFile } from 'node:fs/promises'
import type { LocateFrame } from '@stratakv/profiler/stacks'

/**
 * Maps stack frames to source files when this package is bundled into one file, as in the `stratakv` CLI. The build
 * writes a line table next to the bundle (packages/stratakv/line-table.mjs).
 *
 * @param file path of the running JavaScript file
 * @returns `undefined` if there is no table, meaning that the code is not bundled
 */
export async function loadBundleSourceMap(file: string): Promise<LocateFrame | undefined> {
  const bytes = await readFile(`${file}.lines`).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
  if (bytes === undefined) return undefined
  const sourcesEnd = bytes.indexOf(10)
  const sources = JSON.parse(bytes.toString('utf8', 0, sourcesEnd)) as string[]
  const table = bytes.subarray(sourcesEnd + 1)
  return (frame) => {
    if (frame.file !== file || frame.line * 4 > table.length) return frame
    const location = table.readUInt32LE((frame.line - 1) * 4)
    return location === 0 ? frame : { name: frame.name, file: sources[location >>> 16]!, line: location & 0xffff }
  }
}
