import { type Random, randomBelow } from '@stratakv/core'
import { type ConfChangeSingle, type ConfState, RaftError } from '@stratakv/raft'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { MembershipChanger } from '../src/membership/changer.ts'
import { confStateOf, emptyMembership, type Members } from '../src/membership/membership.ts'

/** Seeds per test run. To run more, set STRATA_SEED=1..100000. */
const seedCount = 400

/** A simple model of a membership. In a joint configuration `outgoing` has the voters from before the change. */
interface Model {
  readonly roles: ReadonlyMap<number, 'voter' | 'learner'>
  readonly outgoing: readonly number[]
  readonly autoLeave: boolean
}

type Step =
  | { readonly type: 'simple' | 'leave'; readonly changes: readonly ConfChangeSingle[] }
  | { readonly type: 'enter'; readonly changes: readonly ConfChangeSingle[]; readonly autoLeave: boolean }

function votersOf({ roles }: Pick<Model, 'roles'>): number[] {
  return [...roles.keys()].filter((id) => roles.get(id) === 'voter').sort((left, right) => left - right)
}

/** The membership after a step, or undefined when the step must be rejected. */
function changed(model: Model, step: Step): Model | undefined {
  const isJoint = model.outgoing.length > 0
  if (step.type === 'leave') return isJoint ? { ...model, outgoing: [], autoLeave: false } : undefined
  const before = votersOf(model)
  if (isJoint || (step.type === 'enter' && before.length === 0)) return undefined
  const roles = new Map(model.roles)
  for (const { type, nodeId } of step.changes) {
    if (nodeId === 0) continue
    if (type === 'remove-node') roles.delete(nodeId)
    else roles.set(nodeId, type === 'add-node' ? 'voter' : 'learner')
  }
  const after = votersOf({ roles })
  if (after.length === 0) return undefined
  if (step.type === 'enter') return { roles, outgoing: before, autoLeave: step.autoLeave }
  const moved = [...before, ...after].filter((id) => before.includes(id) !== after.includes(id))
  return moved.length > 1 ? undefined : { roles, outgoing: [], autoLeave: false }
}

function stateOf(model: Model): ConfState {
  const learners = [...model.roles.keys()].filter((id) => model.roles.get(id) === 'learner')
  learners.sort((left, right) => left - right)
  return {
    voters: votersOf(model),
    learners: learners.filter((id) => !model.outgoing.includes(id)),
    votersOutgoing: model.outgoing,
    learnersNext: learners.filter((id) => model.outgoing.includes(id)),
    autoLeave: model.autoLeave,
  }
}

function someStep(random: Random): Step {
  const types = ['add-node', 'add-learner-node', 'remove-node'] as const
  const changes = Array.from({ length: randomBelow(random, 4) }, (): ConfChangeSingle => {
    return { type: types[randomBelow(random, 3)]!, nodeId: randomBelow(random, 6) }
  })
  const what = randomBelow(random, 4)
  if (what === 0) return { type: 'leave', changes: [] }
  return what === 1 ? { type: 'enter', changes, autoLeave: randomBelow(random, 2) === 0 } : { type: 'simple', changes }
}

function changedBy(changer: MembershipChanger, members: Members, step: Step): Members | undefined {
  try {
    switch (step.type) {
      case 'simple':
        return changer.simple(members, step.changes)
      case 'leave':
        return changer.leaveJoint(members)
      case 'enter':
        return changer.enterJoint(members, step.changes, step.autoLeave)
    }
  } catch (error) {
    if (!(error instanceof RaftError && error.code === 'RAFT_MEMBERSHIP')) throw error
    return undefined
  }
}

describe('random membership changes', () => {
  it('match a naive model, are rejected when it rejects them, and survive a ConfState round trip', async () => {
    await forSeeds(seedCount, (_seed, random) => {
      const changer = new MembershipChanger({ lastIndex: 10, maxInflightCount: 4, maxInflightBytes: 1000 })
      let members: Members = { membership: emptyMembership, progress: new Map() }
      let model: Model = { roles: new Map(), outgoing: [], autoLeave: false }
      for (let count = 0; count < 20; count++) {
        const step = someStep(random)
        const next = changedBy(changer, members, step)
        const expected = changed(model, step)
        expect(next === undefined, JSON.stringify({ step, state: stateOf(model) })).toBe(expected === undefined)
        if (next === undefined || expected === undefined) continue
        const state = stateOf(expected)
        expect(confStateOf(next.membership)).toEqual(state)
        const known = new Set([...expected.roles.keys(), ...expected.outgoing])
        expect(new Set(next.progress.keys())).toEqual(known)
        expect(confStateOf(changer.restore(state).membership)).toEqual(state)
        members = next
        model = expected
      }
    })
  })
})
