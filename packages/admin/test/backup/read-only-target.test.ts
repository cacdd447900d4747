import { InvalidArgumentError, systemClock, systemRandom } from '@stratakv/core'
import { EmbeddedDatabase } from '@stratakv/server/internal/embedded'
import { expect, it, onTestFinished } from 'vitest'
import { connectCluster } from '../../src/backup/cluster-connection.ts'

it('connects to a read-only database for a backup, but not for a restore', async () => {
  const deps = { clock: systemClock(), random: systemRandom() }
  const embedded = await EmbeddedDatabase.open(undefined, { clock: deps.clock, readOnly: true })
  onTestFinished(() => embedded.close())
  await using _ = await connectCluster(deps, { embedded })
  await expect(connectCluster({ ...deps, mayCreate: true }, { embedded })).rejects.toThrow(InvalidArgumentError)
})
