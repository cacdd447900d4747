import { formatId, messageName } from './describe.ts'
import type { Message } from './message.ts'
import { votersOf } from './quorum/joint.ts'
import type { RaftCore } from './raft-core.ts'

/**
 * The kind of campaign. `transfer` means that the leader asked this node to take over; voters then respond even if
 * their leader is still active.
 */
export type CampaignType = 'pre-election' | 'election' | 'transfer'

/** Context of a vote request that belongs to a leadership transfer. */
const transferContext = new TextEncoder().encode('CampaignTransfer')

/** Log entries are read in pages of this size when looking for membership changes. */
const scanPageBytes = 64 * 1024

export function isTransferCampaign({ context }: Message): boolean {
  return context.length === transferContext.length && context.every((byte, at) => byte === transferContext[at])
}

/** Starts a campaign, unless this node is already the leader, is not promotable, or holds its vote. */
export function startElection(core: RaftCore, campaign: CampaignType): void {
  if (core.role === 'leader') {
    core.debug(() => `${core.name} ignoring MsgHup because already leader`)
    return
  }
  if (!core.isPromotable) {
    core.logAt('warn', () => `${core.name} is unpromotable and can not campaign`)
    return
  }
  if (campaign !== 'transfer' && !core.mayCampaign) {
    core.info(() => `${core.name} cannot campaign at term ${core.term} since a lease may not have ended`)
    return
  }
  if (hasUnappliedConfChange(core)) {
    core.logAt('warn', () => {
      return `${core.name} cannot campaign at term ${core.term} since there are still pending configuration changes to apply`
    })
    return
  }
  core.info(() => `${core.name} is starting a new election at term ${core.term}`)
  requestVotes(core, campaign)
}

export function requestVotes(core: RaftCore, campaign: CampaignType): void {
  const isPreVote = campaign === 'pre-election'
  if (isPreVote) core.becomePreCandidate()
  else core.becomeCandidate()
  const type = isPreVote ? 'pre-vote' : 'vote'
  // A pre-vote is for the next term, which has not begun.
  const term = isPreVote ? core.term + 1 : core.term
  const index = core.log.lastIndex
  const logTerm = core.log.lastTerm
  const context = campaign === 'transfer' ? { context: transferContext } : {}
  for (const id of votersOf(core.voters)) {
    // The node's own vote counts, like any other, only once it is durable.
    if (id === core.id) core.send(isPreVote ? 'pre-vote-response' : 'vote-response', id, { term })
    else {
      core.info(() => {
        return `${core.name} [logterm: ${logTerm}, index: ${index}] sent ${messageName(type)} request to ${formatId(id)} at term ${core.term}`
      })
      core.send(type, id, { term, index, logTerm, ...context })
    }
  }
}

/** Handles the vote request of a candidate or pre-candidate. (Raft paper, figure 2, RequestVote.) */
export function handleVoteRequest(core: RaftCore, message: Message): void {
  const { from, type, term, index, logTerm } = message
  const isPreVote = type === 'pre-vote'
  const canVote =
    // This node can vote if the request is a repeat from the candidate that it already voted for, if it has not voted
    // and knows no leader in this term, or if the request is a pre-vote for a later term.
    core.vote === from || (core.vote === 0 && core.leader === 0) || (isPreVote && term > core.term)

  if (isPreVote && winsPreVoteTie(core, message)) {
    core.info(() => formatVote(core, message, 'ignored'))
    return
  }

  const responseType = isPreVote ? 'pre-vote-response' : 'vote-response'
  if (!canVote || !core.log.isUpToDate(index, logTerm)) {
    core.info(() => formatVote(core, message, 'rejected'))
    core.send(responseType, from, { term: core.term, reject: true })
    return
  }

  core.info(() => formatVote(core, message, 'cast'))
  // The response carries the term of the request. A pre-candidate campaigns for the next term and would ignore a
  // response with the current one.
  core.send(responseType, from, { term })
  if (isPreVote) {
    if (core.options.avoidSplitVotes) deferCampaign(core)
    return
  }
  core.electionElapsed = 0
  core.vote = from
}

/**
 * Tie-break for `avoidSplitVotes`. True if this node and the sender of the pre-vote are both campaigning for the same
 * term, their logs are equally up to date, and this node has the greater id.
 */
function winsPreVoteTie({ options, role, id, term, log }: RaftCore, message: Message): boolean {
  if (!options.avoidSplitVotes || role !== 'pre-candidate' || message.term !== term + 1) return false
  return id > message.from && message.logTerm === log.lastTerm && message.index === log.lastIndex
}

/**
 * Defers this node's own campaign, because it has just granted a pre-vote. The election timeout is raised to its
 * maximum, but the timer is not reset. Otherwise a pre-candidate that keeps requesting votes but never receives the
 * responses could keep this node from ever campaigning.
 */
function deferCampaign(core: RaftCore): void {
  core.electionTimeout = 2 * core.options.electionTicks
}

/**
 * Must be called on each tick of a pre-candidate. Resends the pre-vote to voters that have not responded, because they
 * may have ignored it while their leader's lease was still valid. Otherwise the node would wait for another election
 * timeout.
 */
export function resendPreVote(core: RaftCore): void {
  const { options, electionElapsed, log, votes } = core
  if (!options.avoidSplitVotes || electionElapsed % options.heartbeatTicks !== 0) return
  for (const id of votersOf(core.voters)) {
    if (id === core.id || votes.has(id)) continue
    core.send('pre-vote', id, { term: core.term + 1, index: log.lastIndex, logTerm: log.lastTerm })
  }
}

export function formatVote(core: RaftCore, { type, from, logTerm, index }: Message, action: string): string {
  const { log, vote, term } = core
  const verb = action === 'cast' ? `cast ${messageName(type)} for` : `${action} ${messageName(type)} from`
  return `${core.name} [logterm: ${log.lastTerm}, index: ${log.lastIndex}, vote: ${formatId(vote)}] ${verb} ${formatId(from)} [logterm: ${logTerm}, index: ${index}] at term ${term}`
}

/** True if a committed membership change is not applied yet. A campaign would then use an outdated configuration. */
function hasUnappliedConfChange({ log }: RaftCore): boolean {
  if (log.applied >= log.committed) return false
  let isFound = false
  log.scan(log.applied + 1, log.committed + 1, scanPageBytes, ({ type }) => {
    isFound = type !== 'normal'
    return !isFound
  })
  return isFound
}
