import assert from 'node:assert/strict'
import { systemClock } from '@stratakv/core'
import { ChildProgram, runProgram } from '../child-program.ts'
import type { Suite, SuiteContext } from '../client-suites.ts'
import { poll } from '../poll.ts'
import { maxStopMs } from '../process-startup.ts'
import { PdGroup } from './pd-group.ts'

const name = 'etcd-clients'
const clock = systemClock()
const maxWaitMs = 60_000
const eventually = (what: string, check: () => unknown) => poll(clock, maxWaitMs, `expected that ${what}`, check)

/**
 * Runs `etcdctl` and a program on etcd's Go `concurrency` package while the PD leader is first transferred and then
 * killed. Their leases, locks, elections and watches must outlast both changes.
 */
export const etcdClientSuite: Suite = {
  name,
  languages: ['etcd'],
  run: (context) =>
    PdGroup.run(context.reporter, name, async (group) => {
      const started: ChildProgram[] = []
      try {
        await runClients(context, group, started)
      } finally {
        await Promise.all(started.map((program) => program.stop('SIGKILL', maxStopMs)))
      }
    }),
}

async function runClients({ programs, reporter }: SuiteContext, group: PdGroup, started: ChildProgram[]) {
  const firstLeader = await group.leader()
  // Some clients know only `follower`, which stays up. The others know all members.
  const [follower, victim] = group.addresses.filter((address) => address !== firstLeader) as [string, string]
  const all = group.addresses.join(',')
  const { command } = programs.get('etcdctl')
  const spawn = (executable: string, args: readonly string[]) => {
    const lines: string[] = []
    // The client logs its retries as JSON.
    const onLine = (line: string) => line.startsWith('{') || lines.push(line)
    const program = new ChildProgram(executable, args, { onLine, hasStdin: true })
    started.push(program)
    return { program, lines }
  }
  const background = (endpoints: string, args: string) => spawn(command, ['--endpoints', endpoints, ...args.split(' ')])
  const etcdctl = async (args: string) => {
    const { code, lines } = await runProgram(
      command,
      ['--endpoints', follower, '--command-timeout=30s', ...args.split(' ')],
      maxWaitMs,
    )
    assert.equal(code, 0, `etcdctl ${args}: ${lines.join(' | ')}`)
    return lines
      .filter((line) => !line.startsWith('{'))
      .join('\n')
      .trim()
  }
  const printed = ({ lines }: { readonly lines: readonly string[] }, pattern: RegExp) =>
    eventually(`a client prints ${pattern}`, () => assert.match(lines.join('\n'), pattern))

  const go = spawn(programs.get('etcdConcurrency').command, [follower, all])
  const watches = [follower, all].map((endpoints) => background(endpoints, 'watch --prefix --rev 1 watched/'))
  const [, leaseId] = /^lease (\w+) granted with TTL\(10s\)$/.exec(await etcdctl('lease grant 10'))!
  const keepAlive = background(follower, `lease keep-alive ${leaseId}`)
  await etcdctl(`put watched/leased 1 --lease ${leaseId}`)
  const holder = background(all, 'lock my-lock')
  const leader = background(follower, 'elect my-election first')
  await Promise.all([printed(holder, /^my-lock\//), printed(leader, /^first$/m), printed(go, /^ready$/m)])
  const waiter = background(follower, 'lock my-lock')
  const candidate = background(all, 'elect my-election second')
  const observer = background(follower, 'elect --listen my-election')
  await eventually('the waiters are queued', async () =>
    assert.equal((await etcdctl('get --prefix --keys-only my-')).split(/\n+/).length, 4),
  )

  await group.transferLeader(victim)
  await etcdctl('put watched/transferred 2')
  await group.kill(victim)
  await group.leader([follower, firstLeader])
  await etcdctl('put watched/killed 3')
  await group.start(victim)

  // Renewals come every third of the TTL, so after these the lease has outlived the TTL that the new leader gave it.
  const renewalCount = keepAlive.lines.length + 5
  await eventually('the lease is renewed', () => assert(keepAlive.lines.length >= renewalCount, keepAlive.lines.join()))
  assert.deepEqual([...new Set(keepAlive.lines)], [`lease ${leaseId} keepalived with TTL(10)`])
  assert.match(await etcdctl(`lease timetolive --keys ${leaseId}`), /TTL\(10s\).*keys\(\[watched\/leased\]\)/)
  assert.match(await etcdctl('lease list'), new RegExp(`^${leaseId}$`, 'm'))
  await etcdctl(`lease revoke ${leaseId}`)
  assert.equal(await etcdctl('get watched/leased'), '')
  await printed(keepAlive, /expired or revoked/)
  reporter.pass(`${name}/etcdctl-lease`)

  const events = 'PUT watched/leased 1 PUT watched/transferred 2 PUT watched/killed 3 DELETE watched/leased'
  for (const { lines } of watches)
    await eventually('each event is printed once', () => assert.equal(lines.join(' ').trim(), events))
  reporter.pass(`${name}/etcdctl-watch`)

  assert.deepEqual(waiter.lines, [], 'the lock was granted twice')
  assert.equal((await holder.program.stop('SIGINT', maxStopMs)).code, 0, holder.lines.join())
  await printed(waiter, /^my-lock\//)
  reporter.pass(`${name}/etcdctl-lock`)

  assert.deepEqual(candidate.lines, [], 'two candidates were elected')
  assert.equal((await leader.program.stop('SIGINT', maxStopMs)).code, 0, leader.lines.join())
  await printed(candidate, /^second$/m)
  await printed(observer, /^my-election\/\w+\nfirst\nmy-election\/\w+\nsecond$/)
  reporter.pass(`${name}/etcdctl-elect`)

  go.program.writeLine('finish')
  const { code } = await go.program.exited
  for (const line of go.lines) reporter.recordLine(name, line)
  assert.equal(code, 0, `the Go program failed: ${go.lines.slice(-3).join(' | ')}`)
}
