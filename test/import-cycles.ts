import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The files that a TypeScript file imports by a relative path. Imports of types count, because a reader has to follow them too. */
export function relativeImports(path: string): string[] {
  const source = readFileSync(path, 'utf8')
  const specifiers = [
    ...source.matchAll(/^(?:import|(?:import|export)\b[^'"]*from) '(\.[^']+)'/gm),
    ...source.matchAll(/\bimport\('(\.[^']+)'\)/g),
  ]
  return specifiers.map(([, specifier]) => join(path, '..', specifier!))
}

/** Finds import cycles. Each is a list that begins and ends with the same file. Every file in a cycle is listed. */
export function importCycles(paths: readonly string[], importsOf: (path: string) => readonly string[]): string[][] {
  const imports = new Map(paths.map((path) => [path, importsOf(path)]))
  const cycles: string[][] = []
  for (const path of paths) {
    if (cycles.some((cycle) => cycle.includes(path))) continue
    const cycle = shortestCycle(path, imports)
    if (cycle !== undefined) cycles.push(cycle)
  }
  return cycles
}

/** The shortest import path from a file back to itself. */
function shortestCycle(start: string, imports: ReadonlyMap<string, readonly string[]>): string[] | undefined {
  const paths = [[start]]
  const seen = new Set<string>()
  for (const path of paths) {
    for (const next of imports.get(path.at(-1)!) ?? []) {
      if (next === start) return [...path, start]
      if (seen.has(next)) continue
      seen.add(next)
      paths.push([...path, next])
    }
  }
  return undefined
}
