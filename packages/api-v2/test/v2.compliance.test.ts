import { concatBytes } from '@stratakv/core'
import { apiVersionCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { keyspaceKey } from '../src/keyspace.ts'
import { v2 } from '../src/v2.ts'

apiVersionCompliance(
  { describe, it, expect },
  {
    create: v2,
    // V1 requests come from TiDB.
    key: (kind, suffix, requestVersion) =>
      requestVersion === 0 ? concatBytes(Uint8Array.of(0x74), suffix) : keyspaceKey(kind, 5, suffix),
    supports: {
      name: 'V2',
      hasTtl: true,
      hasVersions: true,
      accepts: { raw: [2], txn: [0, 2] },
      rawColumnFamilies: { '': 'default' },
    },
  },
)
