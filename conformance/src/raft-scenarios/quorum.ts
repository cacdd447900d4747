import type { JointVoters, NodeId } from '@stratakv/raft'
import { jointCommittedIndex, jointVoteResult, type VoteResult, votersOf } from '@stratakv/raft/internal'
import type { ScenarioCommand } from '@stratakv/testkit/internal'
import { Arguments, ScenarioCommandError } from './arguments.ts'

const voteNames: Readonly<Record<VoteResult, string>> = {
  pending: 'VotePending',
  lost: 'VoteLost',
  won: 'VoteWon',
}

/**
 * Runs `committed` or `vote` on a majority or joint configuration, and checks that swapping the incoming and outgoing
 * voters gives the same result.
 */
export function runQuorumCommand(command: ScenarioCommand): string {
  const args = new Arguments(command)
  const incoming = args.ids('cfg') ?? []
  // `cfgj=zero` is a joint configuration with no outgoing voters, so the incoming voters alone determine the result.
  const outgoing = args.text('cfgj') === 'zero' && args.list('cfgj')?.length === 1 ? [] : (args.ids('cfgj') ?? [])
  const voters: JointVoters = { incoming: new Set(incoming), outgoing: new Set(outgoing) }
  const ids = [...new Set([...incoming, ...outgoing])]
  const swapped: JointVoters = { incoming: voters.outgoing, outgoing: voters.incoming }
  if (command.name === 'committed') {
    const acked = parseAckedIndexes(ids, args.list('idx') ?? [])
    args.assertAllConsumed()
    const index = jointCommittedIndex(voters, (id) => acked.get(id))
    const swappedIndex = jointCommittedIndex(swapped, (id) => acked.get(id))
    const note = index === swappedIndex ? '' : `${formatIndex(swappedIndex)} <-- via symmetry\n`
    return `${formatAckTable(votersOf(voters), acked)}${formatIndex(index)}\n${note}`
  }
  if (command.name !== 'vote') throw new ScenarioCommandError(`unknown command ${command.name}`)
  const votes = parseVotes(ids, args.list('votes') ?? [])
  args.assertAllConsumed()
  const result = jointVoteResult(voters, votes)
  const swappedResult = jointVoteResult(swapped, votes)
  return `${voteNames[result]}\n${result === swappedResult ? '' : `${voteNames[swappedResult]} <-- via symmetry\n`}`
}

function parseAckedIndexes(ids: readonly NodeId[], texts: readonly string[]): Map<NodeId, number> {
  assertSameCount(ids, texts)
  const acked = new Map<NodeId, number>()
  for (const [position, id] of ids.entries()) if (texts[position] !== '_') acked.set(id, Number(texts[position]))
  return acked
}

function parseVotes(ids: readonly NodeId[], texts: readonly string[]): Map<NodeId, boolean> {
  assertSameCount(ids, texts)
  const votes = new Map<NodeId, boolean>()
  for (const [position, id] of ids.entries()) if (texts[position] !== '_') votes.set(id, texts[position] === 'y')
  return votes
}

function assertSameCount(ids: readonly NodeId[], texts: readonly string[]): void {
  if (ids.length !== texts.length) {
    throw new ScenarioCommandError(`expected one value for each of ${ids.length} voters, got ${texts.length}`)
  }
}

/** Formats one row per voter, with a bar whose length is the number of voters with a lower acknowledged index. */
function formatAckTable(ids: readonly NodeId[], acked: ReadonlyMap<NodeId, number>): string {
  if (ids.length === 0) return '<empty majority quorum>'
  const rows = ids.map((id) => {
    const index = acked.get(id)
    const barLength = ids.filter((other) => (acked.get(other) ?? 0) < (index ?? 0)).length
    const mark =
      index === undefined
        ? `?${' '.repeat(ids.length)}`
        : `${'x'.repeat(barLength)}>${' '.repeat(ids.length - barLength)}`
    return `${mark} ${`${index ?? 0}`.padStart(5)}    (id=${id})\n`
  })
  return `${' '.repeat(ids.length)}    idx\n${rows.join('')}`
}

function formatIndex(index: number): string {
  return index === Number.POSITIVE_INFINITY ? '∞' : `${index}`
}
