import { silentLogger } from '@stratakv/core'
import { configSchema } from '@stratakv/server'
import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'
import { createPrivateFile } from '../src/private-file.ts'
import { MachineDirectory } from '../src/supervisor/machine-directory.ts'

it.runIf(canListOpenFiles)('key files and the directory of a machine leak no file or lock at any fault', async () => {
  const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
    await createPrivateFile(`${directory}/key`, 'secret')
    const config = configSchema().complete({ 'storage.data-dir': `${directory}/machine` })
    await (await MachineDirectory.open(config, undefined, silentLogger())).release()
  })
  expect(callCount).toBeGreaterThan(15)
})
