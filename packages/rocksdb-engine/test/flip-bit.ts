import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Flips one bit in one of the files that hold the data or the metadata of a closed database. Returns a function that
 * restores the directory.
 */
export async function flipBit(path: string, choice: number): Promise<() => Promise<void>> {
  const backup = `${path}.intact`
  await cp(path, backup, { recursive: true })
  const names = (await readdir(path)).filter((name) => /\.(sst|blob|log)$|^(MANIFEST|CURRENT|STRATAKV)/.test(name))
  const files = await Promise.all(names.map(async (name) => ({ name, bytes: await readFile(join(path, name)) })))
  const candidates = files.filter(({ bytes }) => bytes.length > 0)
  const { name, bytes } = candidates[choice % candidates.length]!
  const bit = Math.floor(choice / candidates.length) % (8 * bytes.length)
  bytes[bit >> 3]! ^= 1 << (bit & 7)
  await writeFile(join(path, name), bytes)
  return async () => {
    await rm(path, { recursive: true })
    await cp(backup, path, { recursive: true })
    await rm(backup, { recursive: true })
  }
}
