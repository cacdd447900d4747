import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll } from 'vitest'

setFlagsFromString('--expose-gc')

// Node reports a leaked FileHandle only after it has been collected. One round is not enough for that.
afterAll(async () => {
  for (let round = 0; round < 3; round++) {
    runInNewContext('gc')()
    await setImmediate()
  }
})
