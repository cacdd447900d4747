// node files.mjs [OTHER]: checks the file operations that differ between systems. OTHER is the command that starts the Node of a second
// process, as a JSON array. It runs in a built clone, or copied into a project.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { FileLockedError } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { lockFileShared } from '@stratakv/file-io/internal'

const fs = createNodeFileSystem()
const locks = { exclusive: (path) => fs.lock(path), shared: lockFileShared }

async function checkLock([command, ...args], mode, path) {
  const holder = spawn(command, [...args, import.meta.filename, mode, path], { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(holder, 'close')
  try {
    assert.equal(String(await Promise.race([once(holder.stdout, 'data'), closed])), 'locked\n')
    await assert.rejects(locks.exclusive(path), FileLockedError)
    if (mode === 'shared') await (await locks.shared(path)).release()
    else await assert.rejects(locks.shared(path), { holder: /^process \d+$/ })
  } finally {
    holder.kill('SIGKILL')
    await closed
  }
  // The kernel may close the pipes of a killed process before its other files.
  const acquire = (retryCount) =>
    locks
      .exclusive(path)
      .catch((error) => (retryCount > 0 ? setTimeout(100, retryCount - 1).then(acquire) : Promise.reject(error)))
  await (await acquire(100)).release()
}

async function checkRenameOverOpenFile(path) {
  await writeFile(path, 'old')
  await writeFile(`${path}.new`, 'new')
  const reader = await open(path)
  await Promise.all([fs.rename(`${path}.new`, path), setTimeout(200).then(() => reader.close())])
  assert.equal(await readFile(path, 'utf8'), 'new')
}

const [argument = JSON.stringify([process.execPath]), lockPath] = process.argv.slice(2)
if (argument in locks) {
  await locks[argument](lockPath)
  console.log('locked')
  process.stdin.resume()
} else {
  const directory = await mkdtemp(join(import.meta.dirname, 'files-'))
  try {
    for (const mode of Object.keys(locks)) await checkLock(JSON.parse(argument), mode, join(directory, 'LOCK'))
    await checkRenameOverOpenFile(join(directory, 'file'))
  } finally {
    await rm(directory, { recursive: true, maxRetries: 5 })
  }
}
