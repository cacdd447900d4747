// npm run proof: runs everything that takes hours, on a machine that does nothing else. It replaces the files in
// bench/results, and writes the logs of the other steps to proof-logs, which git ignores. The run has
// - every benchmark at full length,
// - the long tests with real clients,
// - thousands of random runs with lost messages, power cuts and failing clusters,
// - fuzzing.
import { spawn } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const results = join(root, 'bench', 'results')
const logs = join(root, 'proof-logs')

/** Runs a command and resolves to its exit code. Standard output goes to `file`, if one is given. */
function run(command, args, file, env = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', file === undefined ? 'inherit' : 'pipe', 'inherit'],
    })
    const kept = file === undefined ? undefined : child.stdout.pipe(createWriteStream(file))
    child.once('error', reject)
    child.once('close', (code, signal) => {
      const end = () => resolve(code ?? `signal ${signal}`)
      if (kept === undefined || kept.closed) end()
      else kept.once('close', end)
    })
  })
}

const outcomes = []
const built = await run('npm', ['run', '--silent', 'build'])
if (built !== 0) process.exit(1)
const { benches } = await import('../bench/dist/registry.js')
await mkdir(logs, { recursive: true })
for (const { name } of benches) {
  const kept = join(results, `${name}.jsonl`)
  // A run that fails must not replace the results of an earlier one.
  const partial = join(logs, `${name}.jsonl`)
  const code = await run(process.execPath, ['bench/dist/main.js', name, '--json'], partial)
  if (code === 0) await rename(partial, kept)
  else await rm(partial, { force: true })
  outcomes.push({ what: `bench ${name}`, code, file: code === 0 ? `bench/results/${name}.jsonl` : '' })
}
const clients = 'proof-logs/clients.txt'
outcomes.push({
  what: 'clients, long',
  code: await run('npm', ['run', '--silent', 'test:clients', '--', '--long'], join(root, clients)),
  file: clients,
})

const histories = 'proof-logs/client-histories.txt'
outcomes.push({
  what: 'histories of clients',
  code: await run(
    'npx',
    ['vitest', 'run', 'packages/tikv-service/test/client-txn/histories', '-t', 'of several clients'],
    join(root, histories),
    {
      STRATA_SEED: '1..5000',
      NO_COLOR: '1',
    },
  ),
  file: histories,
})

const cuts = 'proof-logs/raft-log-crashes.txt'
outcomes.push({
  what: 'crashes of the Raft log',
  code: await run('npx', ['vitest', 'run', 'packages/raft-engine/test/crash'], join(root, cuts), {
    STRATA_SEED: '1..5000',
    NO_COLOR: '1',
  }),
  file: cuts,
})

const clusters = 'proof-logs/clusters.txt'
outcomes.push({
  what: 'randomized cluster failures',
  code: await run('npx', ['vitest', 'run', 'packages/raftstore/test/cluster/random-clusters'], join(root, clusters), {
    STRATA_SEED: '1..500',
    NO_COLOR: '1',
  }),
  file: clusters,
})

const groups = 'proof-logs/raft-groups.txt'
outcomes.push({
  what: 'Raft groups, each node',
  code: await run('npx', ['vitest', 'run', 'packages/raft/test/group'], join(root, groups), {
    STRATA_SEED: '1..2000',
    NO_COLOR: '1',
  }),
  file: groups,
})

const lives = 'proof-logs/sim.txt'
outcomes.push({
  what: 'whole clusters, simulated',
  code: await run('npm', ['run', '--silent', 'sim', '--', '--seconds', '600'], join(root, lives)),
  file: lives,
})

const plantedBugs = 'proof-logs/sim-bugs.txt'
outcomes.push({
  what: 'planted bugs are caught',
  code: await run('npm', ['run', '--silent', 'sim', '--', '--bugs'], join(root, plantedBugs)),
  file: plantedBugs,
})

const fuzzing = 'proof-logs/fuzz.txt'
outcomes.push({
  what: 'fuzz, 10 million each',
  code: await run('npm', ['run', '--silent', 'fuzz', '--', '--runs', '10000000'], join(root, fuzzing)),
  file: fuzzing,
})

console.log('\nproof')
for (const { what, code, file } of outcomes)
  console.log(`  ${code === 0 ? 'ok    ' : 'failed'}  ${what.padEnd(24)}${file}`)
process.exitCode = outcomes.every(({ code }) => code === 0) ? 0 : 1
