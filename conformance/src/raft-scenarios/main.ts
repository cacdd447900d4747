// node conformance/dist/raft-scenarios/main.js [DIRECTORY...]: runs Raft scenario files. The default is those of etcd's raft.
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runScenarioFiles } from './scenario-files.ts'

const etcdRaft = { module: 'go.etcd.io/raft/v3@v3.7.0', checksum: 'h1:BGzlwx07bLv8PW6OU5HObuz1y4hlPZUXA07pM1mPUh4=' }

/** Downloads the module into Go's module cache, and returns its directories with scenario files. */
function etcdDirectories(): string[] {
  const output = execFileSync('go', ['mod', 'download', '-json', etcdRaft.module], { cwd: tmpdir(), encoding: 'utf8' })
  const { Dir: directory, Sum: checksum } = JSON.parse(output) as { Dir: string; Sum: string }
  if (checksum !== etcdRaft.checksum)
    throw new Error(`${etcdRaft.module} has the checksum ${checksum}, expected ${etcdRaft.checksum}`)
  return ['', 'quorum', 'confchange'].map((part) => join(directory, part, 'testdata'))
}

const directories = process.argv.slice(2)
process.exitCode = await runScenarioFiles(directories.length > 0 ? directories : etcdDirectories())
