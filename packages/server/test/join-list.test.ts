import { silentLogger } from '@stratakv/core'
import { configSchema, StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { ConfigValueError } from '../src/config/errors.ts'
import { applyJoinList } from '../src/config/join-list.ts'
import type { Config } from '../src/config/keys.ts'
import type { MachineAddresses } from '../src/config/machine-addresses.ts'
import { checkMemberAddress, checkStoreAddresses } from '../src/config/remote-cluster.ts'
import { freeAddress, temporaryDirectory } from './support/composition.ts'

const names: Readonly<Record<string, string>> = { db1: '127.0.1.1', db2: '10.0.0.2', db3: '10.0.0.3' }

const machine: MachineAddresses = {
  interfaceIps: new Set(['127.0.0.1', '::1', '10.0.0.1', 'fd00::1']),
  resolve: async (host) => (names[host] === undefined ? [] : [names[host]]),
}

const withJoinList = (join: string, given: Partial<Config>) =>
  applyJoinList(configSchema().complete({ ...given, 'embedded-pd.join': join.split(',') }), machine)

/** Where PD and the store listen, and what they advertise. */
async function addressesOf(join: string, given: Partial<Config> = {}) {
  const config = await withJoinList(join, given)
  return {
    pd: { listen: config['embedded-pd.addr'], advertise: config['embedded-pd.advertise-addr'] },
    store: { listen: config['server.addr'], advertise: config['server.advertise-addr'] },
  }
}

describe('a node in a join list', () => {
  it('finds itself by an interface address, and listens there', async () => {
    expect(await addressesOf('10.0.0.3:2379,10.0.0.1:2380,10.0.0.2:2379')).toEqual({
      pd: { listen: '10.0.0.1:2380', advertise: '10.0.0.1:2380' },
      store: { listen: '10.0.0.1:20160', advertise: '10.0.0.1:20160' },
    })
    expect(await addressesOf('[fd00::1]:2379,[fd00::2]:2379')).toEqual({
      pd: { listen: '[fd00::1]:2379', advertise: '[fd00::1]:2379' },
      store: { listen: '[fd00::1]:20160', advertise: '[fd00::1]:20160' },
    })
  })

  it('finds itself by its host name, even if that resolves to loopback, and listens on all interfaces', async () => {
    expect(await addressesOf('db1:2379,db2:2379,unknown:2379')).toEqual({
      pd: { listen: '0.0.0.0:2379', advertise: 'db1:2379' },
      store: { listen: '0.0.0.0:20160', advertise: 'db1:20160' },
    })
  })

  it('makes its status port reachable, if it has one', async () => {
    const statusOf = async (join: string, given: Partial<Config> = {}) => {
      const config = await withJoinList(join, given)
      return { listen: config['server.status-addr'], advertise: config['server.advertise-status-addr'] }
    }
    const join = '10.0.0.1:2379,10.0.0.2:2379'
    expect(await statusOf(join)).toEqual({ listen: '10.0.0.1:20180', advertise: '10.0.0.1:20180' })
    expect(await statusOf('db1:2379,db2:2379')).toEqual({ listen: '0.0.0.0:20180', advertise: 'db1:20180' })
    expect(await statusOf(join, { 'server.status-addr': '' })).toEqual({ listen: '', advertise: '' })
    expect(await statusOf(join, { 'server.status-addr': '0.0.0.0:1' })).toEqual({ listen: '0.0.0.0:1', advertise: '' })
    expect(await statusOf('127.0.0.1:2379,127.0.0.1:2479')).toEqual({ listen: '127.0.0.1:20180', advertise: '' })
  })

  it('keeps non-loopback addresses', async () => {
    const given = {
      'embedded-pd.addr': '0.0.0.0:2379',
      'server.addr': '0.0.0.0:4000',
      'server.advertise-addr': 'db1:4000',
    }
    expect(await addressesOf('10.0.0.1:2379,10.0.0.2:2379', given)).toEqual({
      pd: { listen: '0.0.0.0:2379', advertise: '10.0.0.1:2379' },
      store: { listen: '0.0.0.0:4000', advertise: 'db1:4000' },
    })
  })

  it('is identified by its port among several nodes on one machine', async () => {
    const join = '127.0.0.1:2379,127.0.0.1:2479,127.0.0.1:2579'
    const onLoopback = { 'embedded-pd.addr': '127.0.0.1:2479', 'server.addr': '127.0.0.1:20161' }
    expect(await addressesOf(join, onLoopback)).toEqual({
      pd: { listen: '127.0.0.1:2479', advertise: '127.0.0.1:2479' },
      store: { listen: '127.0.0.1:20161', advertise: '' },
    })
    const onOneInterface = { 'embedded-pd.addr': '0.0.0.0:2479' }
    expect((await addressesOf('10.0.0.1:2379,10.0.0.1:2479', onOneInterface)).pd.advertise).toBe('10.0.0.1:2479')
  })

  it('uses the configured advertise address behind NAT', async () => {
    const given = { 'embedded-pd.advertise-addr': '192.168.7.7:2379', 'embedded-pd.addr': '0.0.0.0:2379' }
    expect((await addressesOf('192.168.7.7:2379,192.168.7.8:2379', given)).pd.advertise).toBe('192.168.7.7:2379')
  })

  it.each([
    [
      'no address is local',
      '10.0.0.2:2379,10.0.0.3:2379',
      {},
      /this machine has the addresses 127.0.0.1, ::1, 10.0.0.1/,
    ],
    ['several addresses are local', '10.0.0.1:1,10.0.0.1:2', {}, /10.0.0.1:1 and 10.0.0.1:2 are on this machine/],
    [
      'the advertise address is not listed',
      '10.0.0.1:1',
      { 'embedded-pd.advertise-addr': 'db9:1' },
      /db9:1, which is not in the list/,
    ],
  ])('reports what to configure when %s', async (_case, join, given, reason) => {
    const error = await addressesOf(join, given).catch((thrown) => thrown)
    expect(error).toHaveProperty('code', 'SERVER_JOIN_ADDRESS')
    expect(error.message).toMatch(reason)
  })

  it('cannot also use an external PD', () => {
    const both = { 'embedded-pd.join': ['db1:2379'], 'pd.endpoints': ['db2:2379'] }
    expect(() => configSchema().complete(both)).toThrow(ConfigValueError)
  })
})

describe('a loopback address', () => {
  const refusal = (key: string) => ({ code: 'SERVER_LOOPBACK_ADDRESS', message: expect.stringContaining(key) })
  /**
   * Rejects if the store must not start. Otherwise resolves to whether it hides its status port.
   * @param addresses those of the other stores
   */
  const checkStoreWithPdAt = (
    given: Partial<Config>,
    pd: string,
    addresses: string[] = [],
    isPresent = async () => true,
  ) =>
    checkStoreAddresses(
      configSchema().complete({ ...given, 'pd.endpoints': [pd] }),
      { addresses, isPresent },
      silentLogger(),
      machine,
    )
  const checkMember = async (join: string) => checkMemberAddress(await withJoinList(join, {}), machine)

  it.each(['10.0.0.2:2379', 'db2:2379'])('is refused for a store whose PD is at %s', async (pd) => {
    await expect(checkStoreWithPdAt({}, pd)).rejects.toMatchObject(refusal('server.addr'))
    await expect(checkStoreWithPdAt({ 'server.addr': '0.0.0.0:1' }, pd)).rejects.toMatchObject(
      refusal('server.advertise-addr'),
    )
  })

  it.each(['127.0.0.1:2379', 'localhost:2379', '10.0.0.1:2379', 'db1:2379'])(
    'is accepted with PD at %s',
    async (pd) => {
      expect(await checkStoreWithPdAt({}, pd, ['127.0.0.1:1', '10.0.0.1:2']), 'hides its status port').toBe(false)
    },
  )

  it('is accepted if the stores on other machines are gone, as after a move of the cluster', async () => {
    await expect(checkStoreWithPdAt({}, 'db1:2379', ['db2:1'])).rejects.toMatchObject(refusal('db2:1'))
    const isPresent = async () => false
    expect(await checkStoreWithPdAt({}, 'db1:2379', ['db2:1'], isPresent), 'hides its status port').toBe(false)
  })

  it('is not advertised for the status port', async () => {
    const given = { 'server.addr': '10.0.0.1:1' }
    const hidesStatusPort = (config: Partial<Config>) => checkStoreWithPdAt(config, 'db2:2379')
    expect(await hidesStatusPort(given)).toBe(true)
    expect(await hidesStatusPort({ ...given, 'server.status-addr': '0.0.0.0:2' })).toBe(false)
    const explicit = checkStoreWithPdAt({ ...given, 'server.advertise-status-addr': 'localhost:2' }, 'db2:2379')
    await expect(explicit).rejects.toMatchObject(refusal('server.advertise-status-addr'))
  })

  it('is refused for a PD member only if the list has another machine', async () => {
    await expect(checkMember('127.0.0.1:2379,db2:2379')).rejects.toMatchObject(refusal('embedded-pd.advertise-addr'))
    await checkMember('127.0.0.1:2379,127.0.0.1:2479')
  })

  it("keeps the store on PD's machine from restarting while a store on another machine runs", async () => {
    await using directory = await temporaryDirectory()
    const config = { 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' } as const
    const open = () => StorageNode.open({ dataDir: directory.path, config })
    // This address is not that of an interface, so it counts as another machine's, but it can be reached.
    const remote = (address: string) => ({
      'server.addr': address,
      'server.advertise-addr': address.replace('127.0.0.1', '[::ffff:127.0.0.1]'),
    })
    await using first = await StorageNode.open({ dataDir: directory.path, config })
    const { pd } = await first.serve()
    await using second = await StorageNode.open({
      config: { ...remote(await freeAddress()), 'storage.engine': 'memory', 'pd.endpoints': [pd] },
    })
    await second.serve()
    await first.close()

    await expect(open()).rejects.toMatchObject(refusal('::ffff:127.0.0.1'))
    await second.close()
    await (await open()).close()
  })

  it('keeps a node from registering with a cluster that has a store on another machine', async () => {
    const config = {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
    } as const
    await using first = await StorageNode.open({ config: { ...config, 'server.advertise-addr': '192.0.2.1:20160' } })
    const opening = StorageNode.open({ config: { ...config, 'pd.endpoints': [(await first.serve()).pd] } })
    await expect(opening).rejects.toMatchObject(refusal('192.0.2.1:20160'))
    expect(await first.store.placementDriver.stores({ includeTombstones: true })).toHaveLength(1)
  })
})
