import { checkGenerated } from './source-hash.mjs'

checkGenerated()
await import('../scripts/build-package.mjs')
