import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { runScenarioFiles } from '../../src/raft-scenarios/scenario-files.ts'

const missingDirectory = fileURLToPath(new URL('missing', import.meta.url))

describe('a run without scenario files', () => {
  it('counts as skipped, not as passed, if the default directory does not exist', async () => {
    expect(await runScenarioFiles([], missingDirectory)).toBe(77)
  })

  it('fails if the directory was given', async () => {
    expect(await runScenarioFiles([missingDirectory], missingDirectory)).toBe(2)
  })
})
