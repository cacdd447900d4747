import { makeRecursiveVisitor } from 'typedoc'

/** Tables of options from which public types are derived. The configuration reference and the guides describe them. */
const tables = new Set(['@stratakv/server configKeys'])

/**
 * Reports each type of ours that a public signature names, but that has no page. TypeDoc's own validation overlooks
 * the types of other packages, and those that are marked as internal.
 */
export function typesWithoutPages(project) {
  const problems = new Set()
  for (const owner of Object.values(project.reflections)) {
    const visitor = makeRecursiveVisitor({
      reference({ name, reflection, refersToTypeParameter, symbolId }) {
        if (reflection || refersToTypeParameter || !symbolId?.packageName.startsWith('@stratakv/')) return
        if (tables.has(`${symbolId.packageName} ${name}`)) return
        problems.add(
          `${owner.getFriendlyFullName()} names ${name} (${symbolId.packageName}/${symbolId.packagePath}), ` +
            'which has no page: export it from a public entry point',
        )
      },
    })
    for (const type of [owner.type, owner.default, owner.extendedTypes, owner.implementedTypes].flat())
      type?.visit(visitor)
  }
  return [...problems]
}
