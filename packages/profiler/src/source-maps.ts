import { readFileSync } from 'node:fs'
import { findSourceMap, type SourceMapping } from 'node:module'
import { isAbsolute } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Frame } from './stacks/profile-builder.ts'

/** Returns the frame of a function in one script. `line` and `column` are zero-based, or -1 if unknown. */
type Locate = (name: string, line: number, column: number) => Frame

/** One entry per sampled file. Like the scripts and Node's cache of their maps, it lives as long as the thread. */
const locators = new Map<string, Locate>()

/** Locates the functions of a script in its sources, or in the script itself if it has no usable map. */
export function locatorOf(url: string): Locate {
  const cached = locators.get(url)
  if (cached !== undefined) return cached

  const file = toPath(url)
  const unmapped: Locate = (name, line) => ({ name, file, line: line + 1 })
  if (!isAbsolute(file)) return unmapped

  const locate = fromLineTable(file, unmapped) ?? fromSourceMap(url, unmapped) ?? unmapped
  locators.set(url, locate)
  return locate
}

/** A missing or malformed map must not cost the profile. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

function toPath(url: string): string {
  return (url.startsWith('file:') && attempt(() => fileURLToPath(url))) || url
}

/** Uses the map that Node has loaded for stack traces, under `--enable-source-maps`. */
function fromSourceMap(url: string, unmapped: Locate): Locate | undefined {
  const map = attempt(() => findSourceMap(url))
  if (!map) return undefined
  const entryAt = (line: number, column: number) => {
    const entry = map.findEntry(line, column) as Partial<SourceMapping & { name: string }>
    // For a line without mappings, Node returns the last entry of an earlier one.
    return entry.generatedLine === line ? entry : {}
  }

  return (name, line, column) => {
    const { originalSource, originalLine } = entryAt(line, column)
    if (originalSource === undefined || originalLine === undefined) return unmapped(name, line, column)
    // V8 points at the parameters. The name of a function or method, which may be minified, ends there.
    const nameColumn = column - name.length
    const identifier = entryAt(line, nameColumn)
    const originalName = identifier.generatedColumn === nameColumn ? identifier.name : undefined
    return { name: originalName ?? name, file: toPath(originalSource), line: originalLine + 1 }
  }
}

/**
 * Uses the table next to the bundle of the `stratakv` command, whose source map is too expensive for a running node.
 * packages/stratakv/line-table.mjs writes it and describes its format.
 */
function fromLineTable(file: string, unmapped: Locate): Locate | undefined {
  return attempt((): Locate => {
    const bytes = readFileSync(`${file}.lines`)
    const sourcesEnd = bytes.indexOf('\n')
    const sources: string[] = [...JSON.parse(bytes.toString('utf8', 0, sourcesEnd))]
    const table = bytes.subarray(sourcesEnd + 1)

    return (name, line, column) => {
      const location = line >= 0 && (line + 1) * 4 <= table.length ? table.readUInt32LE(line * 4) : 0
      if (location === 0) return unmapped(name, line, column)
      return { name, file: sources[location >>> 16] ?? file, line: location & 0xffff }
    }
  })
}
