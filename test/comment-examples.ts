import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')
const { files, packages } = await import(join(root, 'tools/site/pages.mjs'))

/** An `@example` of a doc comment. */
export interface CommentExample {
  readonly packageName: string
  /** The file and line of the comment. */
  readonly path: string
  /** The name of the declaration that the comment documents, if it is an export. */
  readonly owner: string | undefined
  /** Empty if the tag has no `ts` code block. */
  readonly code: string
}

function examplesOfFile(packageName: string, file: string): CommentExample[] {
  const source = readFileSync(join(root, file), 'utf8')
  const comments = source.matchAll(/\/\*\*([\s\S]*?)\*\/(?:\nexport (?:default |async |abstract )*\w+\*? (\w+))?/g)
  return [...comments].flatMap(({ 1: comment, 2: owner, index }) => {
    const [, ...examples] = comment!.replaceAll(/^ *\* ?/gm, '').split(/\s@example\b/)
    return examples.map((text) => ({
      packageName,
      path: `${file}:${source.slice(0, index).split('\n').length}`,
      owner,
      code: /^```ts\n([\s\S]*?)^```$/m.exec(text)?.[1] ?? '',
    }))
  })
}

/** The examples in the sources of all public packages. */
export const commentExamples = (packages as { name: string; directory: string; internal?: boolean }[])
  .filter(({ internal }) => !internal)
  .flatMap(({ name, directory }) =>
    (files as string[])
      .filter((file) => file.startsWith(`${directory}/`) && /\/(src|compliance)\/.*\.ts$/.test(file))
      .flatMap((file) => examplesOfFile(name, file)),
  )
