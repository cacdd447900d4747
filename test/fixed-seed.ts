import * as fc from 'fast-check'

// By default, fast-check draws a new seed for each run, with which an old bug could block an unrelated change.
// Like `forSeeds` of packages/testkit, it takes another one from STRATA_SEED. Of a range, it uses the first.
fc.configureGlobal({ seed: Number.parseInt(process.env.STRATA_SEED || '1', 10) })
