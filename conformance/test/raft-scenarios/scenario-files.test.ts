import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { runScenarioFiles } from '../../src/raft-scenarios/scenario-files.ts'

const missingDirectory = fileURLToPath(new URL('missing', import.meta.url))

it('a run fails with exit code 2 if a directory does not exist', async () => {
  expect(await runScenarioFiles([missingDirectory])).toBe(2)
})
