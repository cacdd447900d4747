import { Server } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'

function failNextListen(code: string): void {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementationOnce(() => {
    throw Object.assign(new Error(`listen ${code}`), { code })
  })
  onTestFinished(() => listen.mockRestore())
}

it('does not become an unreachable owner when it has no descriptor for the socket', async () => {
  const directory = temporaryDirectory()
  failNextListen('EMFILE')
  await expect(openEmbedded(directory)).rejects.toThrow(/EMFILE/)

  const { database } = await openEmbedded(directory)
  expect(database.local).toBeDefined()
})

it('opens a directory whose file system has no sockets', async () => {
  failNextListen('ENOTSUP')
  const { database } = await openEmbedded(temporaryDirectory())
  expect(database.local).toBeDefined()
})

it('does not take over without a socket after an I/O error', async () => {
  separateOpeners()
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory)
  await openEmbedded(directory)

  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  failNextListen('EIO')
  await owner.close()
  await expect.poll(() => warn.mock.calls).toEqual([[expect.stringContaining('EIO'), { code: 'KV_REOPEN_FAILED' }]])
})
