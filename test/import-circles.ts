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
export function importCircles(paths: readonly string[], importsOf: (path: string) => readonly string[]): string[][] {
  const imports = new Map(paths.map((path) => [path, importsOf(path)]))
  const circles: string[][] = []
  for (const path of paths) {
    if (circles.some((circle) => circle.includes(path))) continue
    const circle = wayBack(path, imports)
    if (circle !== undefined) circles.push(circle)
  }
  return circles
}

/** The shortest import path from a file back to itself. */
function wayBack(start: string, imports: ReadonlyMap<string, readonly string[]>): string[] | undefined {
  const ways = [[start]]
  const seen = new Set<string>()
  for (const way of ways) {
    for (const next of imports.get(way.at(-1)!) ?? []) {
      if (next === start) return [...way, start]
      if (seen.has(next)) continue
      seen.add(next)
      ways.push([...way, next])
    }
  }
  return undefined
}
