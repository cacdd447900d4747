import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'

it('reports server.advertise-version as the version of the store and of PD', async () => {
  await using node = await StorageNode.open({
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
      'server.advertise-version': '6.2.0-alpha',
    },
  })
  const { pd } = await node.serve()
  const get = async (path: string) => (await fetch(`http://${pd}/pd/api/v1/${path}`)).json()
  expect(await get('version')).toMatchObject({ version: 'v6.2.0-alpha' })
  expect(await get('members')).toMatchObject({ members: [{ binary_version: 'v6.2.0-alpha' }] })
  expect(await get('stores')).toMatchObject({ stores: [{ store: { version: '6.2.0-alpha' } }] })
})
