import {
  emptyMembership,
  formatMembership,
  formatProgress,
  type Members,
  MembershipChanger,
} from '@stratakv/raft/internal'
import type { ScenarioCommand } from '@stratakv/testkit/internal'
import { Arguments, ScenarioCommandError } from './arguments.ts'
import { parseChanges } from './conf-changes.ts'

/** Runs etcd's confchange scenarios. Each command is a membership change that counts as one log entry. */
export class MembershipScenario {
  #members: Members = { membership: emptyMembership, progress: new Map() }
  #lastIndex = 0

  run(command: ScenarioCommand): string {
    const args = new Arguments(command)
    const autoLeave = args.flag('autoleave')
    args.assertAllConsumed()
    const changes = parseChanges(command.input)
    const changer = new MembershipChanger({
      lastIndex: this.#lastIndex,
      maxInflightCount: 10,
      maxInflightBytes: Number.POSITIVE_INFINITY,
    })
    this.#lastIndex++
    try {
      this.#members = applyChange(changer, this.#members, command.name, changes, autoLeave)
    } catch (error) {
      if (error instanceof ScenarioCommandError) throw error
      return `${error instanceof Error ? error.message : String(error)}\n`
    }
    const { membership, progress } = this.#members
    const rows = [...progress.keys()]
      .sort((left, right) => left - right)
      .map((id) => `${id}: ${formatProgress(progress.get(id)!)}\n`)
    return `${formatMembership(membership)}\n${rows.join('')}`
  }
}

function applyChange(
  changer: MembershipChanger,
  members: Members,
  name: string,
  changes: ReturnType<typeof parseChanges>,
  autoLeave: boolean,
): Members {
  switch (name) {
    case 'simple':
      return changer.simple(members, changes)
    case 'enter-joint':
      return changer.enterJoint(members, changes, autoLeave)
    case 'leave-joint':
      if (changes.length > 0) throw new ScenarioCommandError('leave-joint takes no changes')
      return changer.leaveJoint(members)
    default:
      throw new ScenarioCommandError(`unknown command ${name}`)
  }
}
