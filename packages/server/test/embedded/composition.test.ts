import { jsonMessage, jsonResponse } from '@stratakv/core'
import { defaultModules, defineModule, gc, keyTypes, type Module, type Parts } from '@stratakv/server'
import type { EmbeddedOptions } from '@stratakv/server/internal/embedded'
import { openSqliteEngine } from '@stratakv/sqlite-engine'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LocalNode } from '../../src/embedded/local-node.ts'
import { blames, recording } from '../support/composition.ts'
import { openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'

const limit = defineModule({
  name: 'limit',
  config: { 'limit.max': keyTypes.integer(9, { min: 0, max: 255 }, 'The highest value.') },
  setup({ intercept, config }) {
    intercept({
      kvPrewrite: (next) => (request, call) =>
        request.mutations.some(({ value }) => value[0]! > config.current['limit.max'])
          ? call.reject('too high')
          : next(request, call),
    })
  },
})
const modules = [limit]
const rejected = { name: 'RequestRejectedError', reason: 'too high' }

it('applies the modules and their config to the writes of all openers, also after a takeover', async () => {
  separateOpeners()
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory, { modules, config: { limit: { max: 5 } } })
  const other = await openEmbedded(directory, { modules })
  for (const opener of [owner, other]) await expect(opener.put(6)).rejects.toMatchObject(rejected)
  await other.put(5)
  await owner.close()
  expect(await other.get()).toBe(5)
  await expect(other.put(6)).rejects.toMatchObject(rejected)
})

it('keeps the default modules, whether or not they are listed', async () => {
  for (const listed of [modules, [...defaultModules(), limit]]) {
    const { put } = await openEmbedded(undefined, { modules: listed, config: { 'gc.enable': false } })
    await expect(put(10)).rejects.toMatchObject(rejected)
  }
})

it("rejects a wrapper of a server's gc module, whose timers would not suit a short-lived process", async () => {
  const wrapper: Module = { ...gc(), setup: (node) => gc().setup(node) }
  await expect(openEmbedded(undefined, { modules: [wrapper] })).rejects.toMatchObject(
    blames('module gc', 'has its own'),
  )
})

it('uses custom parts, also after a takeover', { tags: 'slow' }, async () => {
  separateOpeners()
  const calls = new Set<PropertyKey>()
  const parts: Parts = {
    fileSystem: async ({ createDefault }) => recording(await createDefault(), calls),
    engine: ({ directory }) => openSqliteEngine({ path: directory }),
  }
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory, { parts })
  const other = await openEmbedded(directory, { parts })
  await owner.put(1)
  await owner.close()
  expect(await other.get()).toBe(1)
  expect(calls).toContain('open')
})

it('refuses an opener with other modules or parts, unless it is a tool', async () => {
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory, { modules, config: { 'limit.max': 5 } })
  for (const readOnly of [false, true])
    await expect(openEmbedded(directory, { readOnly })).rejects.toEqual(
      blames('module limit', 'this opener has the defaults'),
    )
  const parts: Parts = { random: ({ createDefault }) => createDefault() }
  await expect(openEmbedded(directory, { modules, parts })).rejects.toEqual(blames('part random', 'Pass the same'))
  separateOpeners()
  const tool = await openEmbedded(directory, { isTool: true })
  await expect(tool.put(6)).rejects.toMatchObject(rejected)
  await owner.put(1)
  expect(await tool.get()).toBe(1)
})

it.each<[string, Partial<EmbeddedOptions>]>([
  ['part fileSystem', { parts: { fileSystem: ({ createDefault }) => createDefault() } }],
  ['module limit', { modules }],
])('a tool does not take over without the %s of the last owner', async (component, options) => {
  separateOpeners()
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory, options)
  const tool = await openEmbedded(directory, { isTool: true })
  await owner.close()
  await expect.poll(() => warn.mock.calls.join()).toContain('cannot take over')
  await expect(tool.get()).rejects.toEqual(blames(component, 'cannot take over'))
})

it('fails a call in flight as soon as an opener with other modules has taken over', async () => {
  separateOpeners()
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory, { modules })
  const slow = await openEmbedded(directory, { modules })
  const snapshot = await slow.database.client.snapshot()

  let resume = () => {}
  // The takeover of `slow` is held at the third call of `find`, until another opener has become the owner.
  vi.mocked(LocalNode.find).mockReturnValueOnce(new Promise((resolve) => (resume = () => resolve(undefined))))
  await owner.close()
  await expect.poll(() => vi.mocked(LocalNode.find).mock.calls.length).toBe(3)
  await openEmbedded(directory)
  const calls = Promise.allSettled([slow.put(10), snapshot.get('key')])
  resume()

  expect(await calls).toEqual(Array(2).fill({ status: 'rejected', reason: blames('module limit', 'Pass the same') }))
})

it('rejects a route and a custom command, which nobody could call', async () => {
  const echo = { name: 'echo', input: jsonMessage(), output: jsonMessage() }
  const setups: Module['setup'][] = [
    ({ route }) => route({ method: 'GET', path: '/echo', handle: () => jsonResponse(200, {}) }),
    ({ command }) => command(echo, (input) => input),
  ]
  for (const setup of setups)
    await expect(openEmbedded(undefined, { modules: [{ name: 'echo', setup }] })).rejects.toEqual(
      blames('module echo', 'if isEmbedded is true'),
    )
})

it('rejects a part that it would not use', async () => {
  const parts = { listener: () => ({ address: 'nowhere:1' }) }
  await expect(openEmbedded(undefined, { parts })).rejects.toEqual(blames('part listener', 'does not apply'))
})
