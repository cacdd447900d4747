import { mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'

const { withExamplePackages } = await import(join(import.meta.dirname, '../tools/packages/readme-example.mjs'))

/** Each ```ts block of a page is a program of its own; ```ts no-run is only shown. */
export function examplesIn(page: string): string[] {
  return [...page.matchAll(/^```ts\n([\s\S]*?)^```$/gm)].map(([, code]) => withExamplePackages(code))
}

/** A fresh directory inside the tree, so that packages are found as an installed user's would be; git ignores it. */
export function makeExampleDirectory(root: string): string {
  const examples = join(root, 'test', '.examples')
  mkdirSync(examples, { recursive: true })
  return mkdtempSync(join(examples, 'run-'))
}
