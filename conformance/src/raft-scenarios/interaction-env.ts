import {
  appendThread,
  applyThread,
  type ConfChangeTransition,
  type Message,
  type NodeId,
  type Snapshot,
} from '@stratakv/raft'
import { formatProgress, isVoter, messageName, newMessage, roleName } from '@stratakv/raft/internal'
import type { ScenarioCommand } from '@stratakv/testkit/internal'
import { Arguments, ScenarioCommandError } from './arguments.ts'
import { parseChanges, scenarioConfChanges } from './conf-changes.ts'
import { formatEntries, formatMessage, formatReady } from './format.ts'
import { parseLevel, ScenarioOutput } from './output.ts'
import { ScenarioNode } from './scenario-node.ts'

const electionTicks = 3
const heartbeatTicks = 1

type Handler = (environment: InteractionEnv, args: Arguments, command: ScenarioCommand) => void

/** The environment of one scenario file: the nodes of one Raft group and the undelivered messages between them. */
export class InteractionEnv {
  readonly #output = new ScenarioOutput()
  readonly #nodes: ScenarioNode[] = []
  #messages: Message[] = []

  /** Runs a command and returns its output. @throws ScenarioCommandError */
  run(command: ScenarioCommand): string {
    const handler = handlers[command.name]
    if (handler === undefined) throw new ScenarioCommandError(`unknown command ${command.name}`)
    const args = new Arguments(command)
    const previousLevel = this.#output.level
    const level = command.name === 'stabilize' ? args.text('log-level') : undefined
    if (level !== undefined) this.#output.level = parseLevel(level)
    let failure = ''
    try {
      handler(this, args, command)
    } catch (error) {
      if (error instanceof ScenarioCommandError) throw error
      // Errors from a node are part of the scenario's output.
      failure = error instanceof Error ? error.message : String(error)
    }
    args.assertAllConsumed()
    const { isSilent } = this.#output
    if (level !== undefined) this.#output.level = previousLevel
    const printed = this.#output.take()
    if (isSilent) return failure === '' ? 'ok' : failure
    return printed + failure === '' ? 'ok' : printed + failure
  }

  get output(): ScenarioOutput {
    return this.#output
  }

  get ids(): readonly NodeId[] {
    return this.#nodes.map((_, index) => index + 1)
  }

  node(id: NodeId): ScenarioNode {
    const node = this.#nodes[id - 1]
    if (node === undefined) throw new ScenarioCommandError(`unknown node ${id}`)
    return node
  }

  add(node: ScenarioNode): void {
    this.#nodes.push(node)
  }

  enqueueMessage(message: Message): void {
    this.#messages.push(message)
  }

  handleReady(id: NodeId): void {
    const node = this.node(id)
    const { raft } = node
    const ready = raft.ready()
    this.#output.print(formatReady(ready))
    const isSync = 'advance' in raft
    if (isSync) {
      node.write(ready)
      node.apply(ready.committedEntries)
    }
    for (const message of ready.messages) {
      if (message.to === appendThread) node.appendWork.push(message)
      else if (message.to === applyThread) node.applyWork.push(message)
      else this.enqueueMessage(message)
    }
    if (isSync) raft.advance()
  }

  /** Delivers or drops the messages queued for a node, optionally of one type. Returns their number. */
  deliver(to: NodeId, { type, drop = false }: { type?: string | undefined; drop?: boolean } = {}): number {
    const matches = (message: Message): boolean =>
      message.to === to &&
      !(drop && (message.from === message.to || message.from < 0)) &&
      (type === undefined || messageName(message.type) === type)
    const matching = this.#messages.filter(matches)
    this.#messages = this.#messages.filter((message) => !matches(message))
    for (const message of matching) {
      this.#output.print(`${drop ? 'dropped: ' : ''}${formatMessage(message)}\n`)
      if (drop) continue
      try {
        this.node(to).raft.step(message)
      } catch (error) {
        this.#output.print(`${error instanceof Error ? error.message : String(error)}\n`)
      }
    }
    return matching.length
  }

  processStorageWork(id: NodeId, thread: 'append' | 'apply'): void {
    const node = this.node(id)
    const work = thread === 'append' ? node.processAppendWork() : node.processApplyWork()
    if (work === undefined) {
      this.#output.print(`no ${thread} work to perform`)
      return
    }
    this.#output.print(`Processing:\n${formatMessage({ ...work, responses: [] })}\nResponses:\n`)
    for (const response of work.responses) {
      this.#output.print(`${formatMessage(response)}\n`)
      this.enqueueMessage(response)
    }
  }

  /** Processes the Ready structs, messages and storage work of the given nodes until nothing is pending. */
  stabilize(ids: readonly NodeId[]): void {
    for (let isDone = false; !isDone;) {
      isDone = true
      const runPending = (hasWork: (id: NodeId) => boolean, title: string, run: (id: NodeId) => void): void => {
        for (const id of ids) {
          if (!hasWork(id)) continue
          isDone = false
          this.runWithTitle(`> ${id} ${title}`, () => run(id))
        }
      }
      runPending(
        (id) => this.node(id).raft.hasReady,
        'handling Ready',
        (id) => this.handleReady(id),
      )
      runPending(
        (id) => this.#messages.some(({ to }) => to === id),
        'receiving messages',
        (id) => this.deliver(id),
      )
      for (const thread of ['append', 'apply'] as const) {
        const queue = (id: NodeId): readonly Message[] => this.node(id)[`${thread}Work`]
        runPending(
          (id) => queue(id).length > 0,
          `processing ${thread} thread`,
          (id) => {
            while (queue(id).length > 0) this.processStorageWork(id, thread)
          },
        )
      }
    }
  }

  runWithTitle(title: string, run: () => void): void {
    this.#output.print(`${title}\n`)
    this.#output.indented(run)
  }
}

/** Runs `run` for each node in the arguments. With several nodes, each node's output gets a title. */
function forEachNode(environment: InteractionEnv, args: Arguments, title: string, run: (id: NodeId) => void): void {
  const ids = args.takeRest().map(Number)
  for (const id of ids) {
    if (ids.length === 1) run(id)
    else environment.runWithTitle(`> ${id} ${title}`, () => run(id))
  }
}

const handlers: Readonly<Record<string, Handler>> = {
  'add-nodes': (environment, args) => {
    const count = args.nextInteger()
    const voters = args.ids('voters')
    const learners = args.ids('learners')
    const index = args.integer('index')
    const content = args.text('content')
    const readOnlyOption = args.text('read-only')
    if (readOnlyOption !== undefined && readOnlyOption !== 'safe' && readOnlyOption !== 'lease-based') {
      throw new ScenarioCommandError(`read-only must be safe or lease-based, not ${readOnlyOption}`)
    }
    const inflight = args.integer('inflight')
    const committedSize = args.integer('max-committed-size-per-ready')
    const isAsync = args.flag('async-storage-writes')
    const isBootstrapped = [voters, learners, index, content].some((value) => value !== undefined)
    if (isBootstrapped && (index ?? 0) <= 1) throw new ScenarioCommandError('index must be specified as > 1')
    const bootstrap: Snapshot | undefined = isBootstrapped
      ? {
          index: index!,
          term: 1,
          data: new TextEncoder().encode(content ?? ''),
          confState: {
            voters: voters ?? [],
            learners: learners ?? [],
            votersOutgoing: [],
            learnersNext: [],
            autoLeave: false,
          },
        }
      : undefined
    const raftOptions = {
      electionTicks,
      heartbeatTicks,
      preVote: args.flag('prevote'),
      checkQuorum: args.flag('checkquorum'),
      disableConfChangeValidation: args.flag('disable-conf-change-validation'),
      stepDownOnRemoval: args.flag('step-down-on-removal'),
      ...(readOnlyOption === 'lease-based' ? { reads: 'lease' as const } : {}),
      ...(inflight === undefined ? {} : { maxInflightCount: inflight }),
      ...(committedSize === undefined ? {} : { maxApplyingBytes: committedSize }),
    }
    for (let added = 0; added < count; added++) {
      const id = environment.ids.length + 1
      environment.add(
        new ScenarioNode({ raft: { id, ...raftOptions }, isAsync, bootstrap, logger: environment.output }),
      )
    }
  },
  campaign: (environment, args) => environment.node(args.nextInteger()).raft.campaign(),
  'forget-leader': (environment, args) => environment.node(args.nextInteger()).raft.forgetLeader(),
  propose: (environment, args) => {
    const node = environment.node(args.nextInteger())
    node.raft.propose(new TextEncoder().encode(args.next('data')))
  },
  'propose-conf-change': (environment, args, { input }) => {
    const node = environment.node(args.nextInteger())
    const isV1 = args.flag('v1')
    const transition = (args.text('transition') ?? 'auto') as ConfChangeTransition
    if (!['auto', 'implicit', 'explicit'].includes(transition)) {
      throw new ScenarioCommandError(`a transition must be auto, implicit or explicit, not ${transition}`)
    }
    const changes = parseChanges(input)
    if (isV1 && (changes.length !== 1 || transition !== 'auto')) {
      throw new ScenarioCommandError('v1=true requires exactly one change and no transition')
    }
    const data = scenarioConfChanges.encode({ transition, changes, context: new Uint8Array(0) })
    node.raft.proposeConfChange(isV1 ? 'conf-change' : 'conf-change-v2', data)
  },
  'tick-election': (environment, args) => {
    const { raft } = environment.node(args.nextInteger())
    for (let tick = 0; tick < electionTicks; tick++) raft.tick()
  },
  'tick-heartbeat': (environment, args) => {
    const { raft } = environment.node(args.nextInteger())
    for (let tick = 0; tick < heartbeatTicks; tick++) raft.tick()
  },
  'process-ready': (environment, args) => {
    forEachNode(environment, args, 'handling Ready', (id) => environment.handleReady(id))
  },
  'process-append-thread': (environment, args) => {
    forEachNode(environment, args, 'processing append thread', (id) => environment.processStorageWork(id, 'append'))
  },
  'process-apply-thread': (environment, args) => {
    forEachNode(environment, args, 'processing apply thread', (id) => environment.processStorageWork(id, 'apply'))
  },
  'deliver-msgs': (environment, args) => {
    const type = args.text('type')
    let count = 0
    for (const id of args.takeRest()) count += environment.deliver(Number(id), { type })
    for (const id of args.ids('drop') ?? []) count += environment.deliver(id, { type, drop: true })
    if (count === 0) environment.output.print('no messages\n')
  },
  stabilize: (environment, args) => {
    const ids = args.takeRest().map(Number)
    environment.stabilize(ids.length > 0 ? ids : environment.ids)
  },
  status: (environment, args) => {
    for (const [id, progress] of environment.node(args.nextInteger()).raft.progress) {
      environment.output.print(`${id}: ${formatProgress(progress)}\n`)
    }
  },
  'raft-state': (environment) => {
    for (const id of environment.ids) {
      const { role, term, leader, membership } = environment.node(id).raft.status
      const kind = isVoter(membership.voters, id) ? '(Voter)' : '(Non-Voter)'
      environment.output.print(`${id}: ${roleName(role)} ${kind} Term:${term} Lead:${leader}\n`)
    }
  },
  'raft-log': (environment, args) => printLog(environment, args.nextInteger()),
  compact: (environment, args) => {
    const id = args.nextInteger()
    environment.node(id).storage.compact(args.nextInteger())
    printLog(environment, id)
  },
  'send-snapshot': (environment, args) => {
    const from = args.nextInteger()
    const to = args.nextInteger()
    const { raft, storage } = environment.node(from)
    const message = newMessage('snapshot', to, from, raft.status.term, { snapshot: storage.snapshot() })
    environment.enqueueMessage(message)
    environment.output.print(formatMessage(message))
  },
  'transfer-leadership': (environment, args) => {
    const from = args.integer('from')
    const to = args.integer('to')
    if (from === undefined || to === undefined)
      throw new ScenarioCommandError('transfer-leadership requires from=.. and to=..')
    environment.node(from).raft.transferLeader(to)
  },
  'report-unreachable': (environment, args) => {
    const { raft } = environment.node(args.nextInteger())
    raft.reportUnreachable(args.nextInteger())
  },
  'set-randomized-election-timeout': (environment, args) => {
    const { raft } = environment.node(args.nextInteger())
    const timeout = args.integer('timeout')
    if (timeout === undefined || timeout === 0) throw new ScenarioCommandError('timeout=.. must be at least 1 tick')
    raft.electionTimeout = timeout
  },
  'log-level': (environment, args) => {
    environment.output.level = parseLevel(args.next('a level'))
  },
  _breakpoint: () => {},
}

function printLog(environment: InteractionEnv, id: NodeId): void {
  const { storage } = environment.node(id)
  const first = storage.firstIndex()
  const last = storage.lastIndex()
  if (last < first) environment.output.print(`log is empty: first index=${first}, last index=${last}`)
  else environment.output.print(formatEntries(storage.entries(first, last + 1, Number.POSITIVE_INFINITY)))
}
