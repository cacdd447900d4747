import { restoreCluster } from '@stratakv/admin'
import { open } from '@stratakv/kv'
import { expect, it } from 'vitest'

it('does not restore into a read-only database', async () => {
  await using db = await open(':memory:', { readOnly: true })
  await expect(restoreCluster(db, 'no-such-backup')).rejects.toThrow('opened with readOnly')
})
