// npm run build:native: builds the file I/O backend in Rust for this machine, into packages/file-io-native, where StrataKV finds it.
// Without cargo it only prints a message and succeeds, because StrataKV can also use node:fs.
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const npm = process.platform === 'win32' ? 'npm.cmd' : 'npm'

const cargo = spawnSync('cargo', ['--version'], { encoding: 'utf8' })
if (cargo.status !== 0) {
  console.log('cargo not found: skipping the Rust file I/O backend; node:fs is used instead')
} else {
  const { status } = spawnSync(npm, ['run', '--silent', 'build:native', '-w', 'packages/file-io-native'], {
    cwd: root,
    stdio: 'inherit',
    shell: process.platform === 'win32',
  })
  if (status !== 0) process.exitCode = 1
  else console.log(`the Rust file I/O backend is built, with ${cargo.stdout.trim()}`)
}
