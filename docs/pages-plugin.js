// A plugin for TypeDoc. Pages are plain Markdown without special fields. Their name in the navigation is their heading, and their directory
// decides their section.
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const ownParts = 'Implement your own'
/** The section of each directory. Pages in other directories are in the section Reference. */
const sections = { 'docs/guides': 'Guides', 'docs/implement': ownParts, examples: ownParts }

/** TypeDoc calls this. Event names come from `app`, because TypeDoc is installed in tools/ and cannot be imported from here. */
export function load(app) {
  app.converter.on(app.converter.constructor.EVENT_CREATE_DOCUMENT, (_context, page) => {
    const heading = /^\s*(?:<!--[^>]*-->\s*)?# ([^\n]+)\n/.exec(page.content[0].text)
    if (heading === null) throw new Error(`the page ${page.name} does not begin with its heading`)
    // In the section "Implement your own", the page "Implement your own Clock" is called Clock, and the first page Overview.
    page.name = heading[1] === ownParts ? 'Overview' : heading[1].replace(`${ownParts} `, '')
    const path = relative(root, page.project.files.getReflectionPath(page))
    const directory = Object.keys(sections).find((name) => path.startsWith(`${name}/`))
    page.frontmatter.category = directory === undefined ? 'Reference' : sections[directory]
  })

  // In a package with several entry points, `.` has no name, so it is called `index`.
  app.on(app.constructor.EVENT_PROJECT_REVIVE, (project) => {
    for (const packageModule of project.children ?? []) {
      for (const entry of packageModule.children ?? []) if (/^\.?$/.test(entry.name)) entry.name = 'index'
    }
  })
}
