import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { NativeUnavailableError } from '@stratakv/file-io-native'
import { expect, it } from 'vitest'
import { checkBindingVersion, interfaceVersion, loadBinding, platformTarget } from '../src/native-binding.ts'

const packageDirectory = join(import.meta.dirname, '..')
const readJson = async (path: string) => JSON.parse(await readFile(path, 'utf8'))

it('is unavailable, with the build command in the reason, if it was neither built nor installed', () => {
  const found = loadBinding(new URL('file:///nowhere/'))
  expect(found).toEqual({ unavailableReason: expect.stringMatching(/no binary for .*npm run build:native/) })
  const error = new NativeUnavailableError('native', 'unavailableReason' in found ? found.unavailableReason : '')
  expect(error).toMatchObject({ code: 'NATIVE_IO_UNAVAILABLE', backend: 'native' })
})

it('is unavailable, with the loader error, if the binary is broken', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-binding-'))
  try {
    await writeFile(join(directory, `stratakv-file-io.${platformTarget()}.node`), 'no binary')
    expect(loadBinding(pathToFileURL(`${directory}/`))).toEqual({
      unavailableReason: expect.stringMatching(/cannot be loaded: ./),
    })
  } finally {
    await rm(directory, { recursive: true })
  }
})

it('is unavailable, with the rebuild command, if the interface version differs', async () => {
  const stale = { INTERFACE_VERSION: interfaceVersion + 1 } as unknown as Parameters<typeof checkBindingVersion>[0]
  expect(checkBindingVersion(stale, 'linux-x64-gnu')).toEqual({
    unavailableReason: expect.stringMatching(/npm run build:native/),
  })
  // Both versions must be equal. Otherwise the binary is rejected, and all tests that need it are skipped.
  const rust = await readFile(join(packageDirectory, 'native', 'src', 'binding.rs'), 'utf8')
  expect(rust).toContain(`INTERFACE_VERSION: u32 = ${interfaceVersion};`)
})

it('is laid out for publishing: one package per platform, with the name that the loader expects', async () => {
  const { version, license, engines, napi } = await readJson(join(packageDirectory, 'package.json'))
  const platforms = await readdir(join(packageDirectory, 'npm'))
  expect(platforms.length).toBe(napi.targets.length)
  for (const platform of platforms) {
    const manifest = await readJson(join(packageDirectory, 'npm', platform, 'package.json'))
    const binary = `${napi.binaryName}.${platform}.node`
    expect(manifest).toMatchObject({
      name: `@stratakv/file-io-native-${platform}`,
      version,
      license,
      engines,
      main: binary,
      files: [binary],
    })
    expect(platform.split('-').slice(0, 2)).toEqual([...manifest.os, ...manifest.cpu])
  }
})
