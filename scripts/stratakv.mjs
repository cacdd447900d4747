// node scripts/stratakv.mjs ARGS...: runs the command `stratakv` from the current sources.
import { pathToFileURL } from 'node:url'
import { bundleCli } from '../packages/stratakv/bundle.mjs'

await import(pathToFileURL(await bundleCli()).href)
