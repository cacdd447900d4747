// Detects that assembly/ has changed since src/gen was compiled, without the compiler, which is not installed by default.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the comment with which a generated file records its sources. */
export function sourceHashComment(directory = import.meta.dirname) {
  const sources = readdirSync(join(directory, 'assembly'), { recursive: true })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => name.replaceAll('\\', '/'))
    .sort()
    // Git may convert line endings at checkout.
    .map((name) => [name, readFileSync(join(directory, 'assembly', name), 'utf8').replaceAll('\r\n', '\n')])
  return `// SHA-256 of the sources: ${createHash('sha256').update(JSON.stringify(sources)).digest('hex')}`
}

/** Throws unless every generated file was compiled from the current sources. */
export function checkGenerated(directory = import.meta.dirname) {
  const comment = sourceHashComment(directory)
  for (const name of readdirSync(join(directory, 'src/gen'))) {
    if (name.endsWith('.ts') && !readFileSync(join(directory, 'src/gen', name), 'utf8').includes(comment))
      throw new Error(`wasm/src/gen/${name} was not compiled from the current wasm/assembly: run \`npm run generate\``)
  }
}
