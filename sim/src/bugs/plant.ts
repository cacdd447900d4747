import type { CodeChange, PlantedBug } from './planted-bugs.ts'

export function codeChangesOf(bug: PlantedBug): Required<CodeChange>[] {
  return [bug, ...(bug.extraChanges ?? [])].map(({ file = bug.file, find, replacement }) => ({
    file,
    find,
    replacement,
  }))
}

/** Applies the bug's changes for `file` to its source. @throws Error when a pattern does not occur exactly once */
export function applyPlantedBug(file: string, source: string, bug: PlantedBug): string {
  let changed = source
  for (const { find, replacement } of codeChangesOf(bug).filter((change) => change.file === file)) {
    const parts = changed.split(find)
    if (parts.length !== 2) {
      throw new Error(
        `cannot plant ${bug.name}: "${find}" occurs in ${file} ${parts.length - 1} times, expected once; update sim/src/bugs/planted-bugs.ts`,
      )
    }
    changed = parts.join(replacement)
  }
  return changed
}
