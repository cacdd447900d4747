// @module-tag slow
import { KiB } from '@stratakv/core'
import { kvEngineCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { open, readFiles, temporaryDirectory, withFlippedBit, writeFiles } from './engine-files.ts'

describe.each([{}, { cacheBytes: KiB(64), checkpointBytes: KiB(64) }])('sqlite engine with %j', (options) => {
  kvEngineCompliance(
    { describe, it, expect },
    {
      async create() {
        const path = temporaryDirectory()
        return {
          engine: await open(path, options),
          reopen: () => open(path, options),
          async flipBit(choice) {
            const files = readFiles(path)
            writeFiles(withFlippedBit(files, 'pages.db', choice), path)
            return async () => void writeFiles(files, path)
          },
          async dispose() {},
        }
      },
    },
  )
})
