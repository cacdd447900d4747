import { createReadStream } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { CommandError } from '../command-error.ts'

/** Far above any value that a store accepts. It only stops an endless input from exhausting memory. */
const maxValueBytes = 256 * 1024 * 1024

/**
 * Reads the exact bytes of the file at `path`, or of `stdin` if the path is `-` or undefined.
 * @param stdin undefined in the shell, which reads its commands from there
 * @throws STRATAKV_VALUE_IO
 */
export async function readValueInput(
  path: string | undefined,
  stdin: (Readable & { readonly isTTY?: boolean }) | undefined,
): Promise<Uint8Array> {
  if (path !== undefined && path !== '-') return readAll(createReadStream(path), path)
  if (stdin === undefined)
    throw new CommandError('STRATAKV_VALUE_IO', 'missing value: pass it as an argument, or use --file with a path')
  if (path === '-') return readAll(stdin, 'standard input')
  // A script that forgot the argument must not overwrite the key with an empty value.
  const value = stdin.isTTY ? undefined : await readAll(stdin, 'standard input')
  if (value?.length) return value
  throw new CommandError(
    'STRATAKV_VALUE_IO',
    "missing value: pass it as an argument ('' if it is empty), in --file, or on standard input",
  )
}

async function readAll(input: Readable, name: string): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let byteCount = 0
  try {
    for await (const chunk of input) {
      byteCount += chunk.length
      if (byteCount > maxValueBytes) throw new Error('it is larger than 256 MiB')
      chunks.push(chunk)
    }
  } catch (cause) {
    throw new CommandError('STRATAKV_VALUE_IO', `cannot read the value from ${name}: ${(cause as Error).message}`, {
      cause,
    })
  }
  return Buffer.concat(chunks)
}

/** @throws STRATAKV_VALUE_IO */
export async function writeValueFile(path: string, value: Uint8Array): Promise<void> {
  try {
    await writeFile(path, value)
  } catch (cause) {
    throw new CommandError('STRATAKV_VALUE_IO', `cannot write the value to ${path}: ${(cause as Error).message}`, {
      cause,
    })
  }
}
