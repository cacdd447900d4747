// node scripts/stratakv.mjs ARGS...: runs the command `stratakv` from the current sources.
import { bundleCommand } from '../packages/stratakv/bundle.mjs'

await import(await bundleCommand())
