// The format of the changelogs. Changesets' default has a line "Updated dependencies" for every changeset of every dependency.
export default {
  getReleaseLine: async ({ summary }) => `- ${summary.replaceAll('\n', '\n  ')}`,
  getDependencyReleaseLine: async (_changesets, updated) =>
    updated.length === 0
      ? ''
      : `- Updated dependencies: ${updated.map(({ name, newVersion }) => `\`${name}@${newVersion}\``).join(', ')}.`,
}
