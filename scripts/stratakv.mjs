// node scripts/stratakv.mjs ARGS...: runs the command `stratakv` from the current sources.
import { bundleCli } from '../packages/stratakv/bundle.mjs'

await import(await bundleCli())
