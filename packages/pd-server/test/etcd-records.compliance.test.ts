import { clusterRecordsCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { sampleDriver } from './sample-driver.ts'

clusterRecordsCompliance(
  { describe, it, expect },
  {
    async create() {
      const { pd } = await sampleDriver()
      return { records: pd.records, dispose: () => pd.close() }
    },
  },
)
