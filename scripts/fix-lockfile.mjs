// Removes `engines` from the lockfile entries of rocksdb-js. It declares Node 22.18 or newer but runs on Node 20, where npm would skip its
// optional binary. Run this whenever npm has put the field back; test/lockfile.test.ts tells you when.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const path = join(import.meta.dirname, '..', 'package-lock.json')
const lockfile = JSON.parse(readFileSync(path, 'utf8'))
for (const [name, entry] of Object.entries(lockfile.packages)) {
  if (name.includes('node_modules/@harperfast/rocksdb-js')) delete entry.engines
}
writeFileSync(path, `${JSON.stringify(lockfile, null, 2)}\n`)
