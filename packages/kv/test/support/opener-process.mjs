// See opener.ts.
import fs from 'node:fs'
import { pathToFileURL } from 'node:url'

const [bundle, location, options] = process.argv.slice(2)
const opening = import(pathToFileURL(bundle)).then(async ({ open, Queue }) => {
  return { db: await open(location, JSON.parse(options)), Queue, fs }
})
opening.catch(() => {})
process.on('message', async ({ id, source, argument }) => {
  try {
    process.send({ id, result: await new Function(`return ${source}`)()(await opening, argument) })
  } catch ({ name, code, message }) {
    process.send({ id, error: { name, code, message } })
  }
})
