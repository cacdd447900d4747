import { apiVersionCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { v1Ttl } from '../src/v1-ttl.ts'

apiVersionCompliance(
  { describe, it, expect },
  {
    create: v1Ttl,
    key: (_kind, suffix) => suffix,
    supports: {
      name: 'V1ttl',
      hasTtl: true,
      hasVersions: false,
      accepts: { raw: [0], txn: [] },
      rawColumnFamilies: { '': 'default', default: 'default', lock: 'lock', write: 'write' },
    },
  },
)
