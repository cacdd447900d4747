import { expect, it } from 'vitest'
import { bootstrap, sampleDriver } from './sample-driver.ts'

it('rejects a cluster version under which a store could not restart', async () => {
  const { pd } = await sampleDriver()
  await bootstrap(pd)
  await pd.setClusterVersion('5.0.0')
  await expect(pd.setClusterVersion('99.0.0')).rejects.toHaveProperty('code', 'PD_INVALID_VERSION')
  expect(pd.clusterVersion).toBe('5.0.0')
  await pd.close()
})
