/*
 * Loaded into the runner and all nodes with `node --import`. It changes their bundles as they are loaded, to plant the
 * bug that CHAOS_BUG names.
 */
import { type LoadHookSync, registerHooks } from 'node:module'
import { applyChange, plantedBugs } from './planted-bugs.ts'

const { changes } = plantedBugs.find(({ name }) => name === process.env.CHAOS_BUG)!

const load: LoadHookSync = (url, context, nextLoad) => {
  const loaded = nextLoad(url, context)
  const [, packageName] = /\/packages\/([\w-]+)\/dist\/.*\.js$/.exec(url) ?? []
  if (packageName === undefined) return loaded
  const source = `${loaded.source}`
  // The command's bundle contains all packages. Any other package is spread over several chunks.
  const applicable = url.endsWith('/stratakv/dist/cli.js')
    ? changes
    : changes.filter(({ file, find }) => file.startsWith(`${packageName}/`) && source.includes(find))
  return { ...loaded, source: applicable.reduce(applyChange, source) }
}

registerHooks({ load })
