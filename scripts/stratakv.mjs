// node scripts/stratakv.mjs ARGS...: runs the command `stratakv` from the current sources.
import { pathToFileURL } from 'node:url'
import { bundleCli } from '../packages/stratakv/bundle.mjs'

// npm passes a signal only to the shell that runs this script. Some shells then exit and leave it running.
const parentPid = process.ppid
const parentWatch = setInterval(() => {
  if (process.ppid === parentPid) return
  clearInterval(parentWatch)
  // Unlike SIGTERM, this does not cut short a shutdown that has already begun.
  process.kill(process.pid, 'SIGHUP')
}, 200).unref()
if (process.env.npm_lifecycle_script?.includes('scripts/stratakv.mjs') !== true) clearInterval(parentWatch)

await import(pathToFileURL(await bundleCli()).href)
