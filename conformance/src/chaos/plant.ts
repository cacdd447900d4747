/*
 * Loaded into the runner and all nodes with `node --import`. It changes their modules as they are loaded, to plant the
 * bug that CHAOS_BUG names.
 */
import { type LoadHook, register } from 'node:module'
import { isMainThread } from 'node:worker_threads'
import { applyChange, plantedBugs } from './planted-bugs.ts'

if (isMainThread) register(import.meta.url)

const { changes } = plantedBugs.find(({ name }) => name === process.env.CHAOS_BUG)!

export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context)
  const applicable = changes.filter(({ module }) => url.endsWith(`/packages/${module.replace('/', '/dist/')}.js`))
  if (applicable.length === 0) return loaded
  return { ...loaded, source: applicable.reduce(applyChange, `${loaded.source}`) }
}
