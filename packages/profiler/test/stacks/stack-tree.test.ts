import { randomBelow, randomFraction, seededRandom } from '@stratakv/core'
import {
  collapsedStacks,
  functionTotals,
  mergeProfiles,
  type Profile,
  type StackNode,
  stackTree,
} from '@stratakv/profiler/stacks'
import { describe, expect, it } from 'vitest'
import { toFunctionInfo } from '../../src/stacks/frame-kind.ts'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { diffFunctions, diffStacks, isNoise } from '../../src/stacks/profile-diff.ts'

const cpu = { type: 'cpu', unit: 'nanoseconds' }

/** Values by stack: `main;read`, the outermost function first. */
type Stacks = Readonly<Record<string, number>>

function profileOf(stacks: Stacks, line = 3): Profile {
  const builder = new ProfileBuilder([{ type: 'samples', unit: 'count' }, cpu])
  for (const [text, value] of Object.entries(stacks)) {
    const frames = text.split(';').map((name) => builder.frame({ name, file: 'a.js', line }))
    builder.add(
      frames.reduce((caller, frame) => builder.stack(caller, frame), 0),
      [1, value],
    )
  }
  return builder.build({ unixMs: 1000, durationMs: 10 }, { sampleType: cpu, amount: 10 })
}

const treeOf = (stacks: Stacks, line?: number) => stackTree(profileOf(stacks, line), 'cpu')

/** A line for each function on the tree: its depth as spaces, its name, self and total. */
function linesOf(node: StackNode, indent = ''): string[] {
  return Array.from(node.callees.values(), (callee) => [
    `${indent}${callee.name} ${callee.self} ${callee.total}`,
    ...linesOf(callee, `${indent} `),
  ]).flat()
}

function randomStacks(seed: number): Record<string, number> {
  const random = seededRandom(seed)
  const stack = () => Array.from({ length: 1 + randomBelow(random, 8) }, () => 'abcd'[randomBelow(random, 4)]).join(';')
  return Object.fromEntries(Array.from({ length: 60 }, () => [stack(), Math.floor(randomFraction(random) * 1000)]))
}

const sumOf = (values: Iterable<number>) => Array.from(values).reduce((sum, value) => sum + value, 0)

describe('stackTree', () => {
  it('merges stacks with a common prefix', () => {
    const { root, sampleValue } = treeOf({ 'main;read': 1, main: 2, 'main;write;sync': 4, idle: 0 })
    expect(linesOf(root)).toEqual(['main 2 7', ' read 1 1', ' write 0 4', '  sync 4 4'])
    expect([root.total, sampleValue]).toEqual([7, 10])
  })

  it('divides all values', () => {
    const { root, sampleValue } = stackTree(profileOf({ main: 5 }), 'cpu', 2)
    expect([root.total, sampleValue]).toEqual([2.5, 5])
  })

  it('is empty when the profile has no such value', () => {
    expect(stackTree(profileOf({ main: 5 }), 'inuse_space').root.total).toBe(0)
  })

  it('keeps the sum of all values, whatever the stacks are', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const stacks = randomStacks(seed)
      const tree = treeOf(stacks)
      const sum = sumOf(Object.values(stacks))
      expect(tree.root.total, `seed ${seed}`).toBe(sum)
      const totals = functionTotals(tree)
      expect(sumOf(totals.map(({ self }) => self)), `seed ${seed}`).toBe(sum)
      // Reference implementation: a function's total is the sum of all samples whose stack contains it.
      for (const { name, total } of totals) {
        const withName = Object.entries(stacks).filter(([stack]) => stack.split(';').includes(name))
        expect(total, `seed ${seed}, ${name}`).toBe(sumOf(withName.map(([, value]) => value)))
      }
      const lines = collapsedStacks(tree).trimEnd().split('\n')
      expect(sumOf(lines.map((line) => Number(line.split(' ').at(-1)))), `seed ${seed}`).toBe(sum)
    }
  })
})

it('a recursive function counts each sample once', () => {
  const totals = functionTotals(treeOf({ 'walk;walk;walk': 3, 'walk;leaf;walk': 1, other: 1 }))
  expect(totals.map(({ name, self, total }) => [name, self, total])).toEqual([
    ['walk', 4, 4],
    ['other', 1, 1],
    ['leaf', 0, 1],
  ])
})

it('collapsed stacks have one line each, with separator characters replaced', () => {
  const text = collapsedStacks(treeOf({ 'main;read': 2, main: 1, 'main;get data\nnow': 3 }))
  expect(text).toBe('main (a.js) 1\nmain (a.js);read (a.js) 2\nmain (a.js);get data now (a.js) 3\n')
})

describe('the difference of two profiles', () => {
  it('matches functions whose lines have moved, and reports added and removed ones', () => {
    const now = treeOf({ 'main;read': 1000, 'main;burn': 5000, main: 100 }, 3)
    const before = treeOf({ 'main;read': 1050, 'main;old': 800, main: 100 }, 7)
    const changes = diffFunctions(now, before)
    expect(
      changes.map(({ name, self, selfBefore, isSelfNoise }) => [name, self, selfBefore, isSelfNoise ? 'noise' : '']),
    ).toEqual([
      ['burn', 5000, 0, ''],
      ['main', 100, 100, 'noise'],
      ['read', 1000, 1050, 'noise'],
      ['old', 0, 800, ''],
    ])
    const main = [...diffStacks(now, before).callees.values()][0]!
    expect([main.total, main.totalBefore, main.isNoise]).toEqual([6100, 1950, false])
    expect([...main.callees.values()].map(({ name, isNoise }) => [name, isNoise])).toEqual([
      ['read', true],
      ['burn', false],
    ])
  })

  it('is noise below three times the square root of the combined sample count', () => {
    // 100 and 44 samples: the threshold is 36.
    expect(isNoise(100, 1, 64, 1)).toBe(true)
    expect(isNoise(100, 1, 44, 1)).toBe(false)
    // The same values from a tenth of the samples are less significant.
    expect(isNoise(100, 10, 44, 10)).toBe(true)
  })

  it('has the sums of both profiles', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const [now, before] = [treeOf(randomStacks(seed)), treeOf(randomStacks(seed + 100))]
      const changes = diffFunctions(now, before)
      expect(sumOf(changes.map(({ self }) => self)), `seed ${seed}`).toBe(now.root.total)
      expect(sumOf(changes.map(({ selfBefore }) => selfBefore)), `seed ${seed}`).toBe(before.root.total)
      const same = diffFunctions(now, now)
      expect(
        same.every(({ isNoise, isSelfNoise }) => isNoise && isSelfNoise),
        `seed ${seed}`,
      ).toBe(true)
    }
  })
})

it('merging commutes with building a tree', () => {
  const [left, right] = [randomStacks(1), randomStacks(2)]
  const merged = stackTree(mergeProfiles([profileOf(left), profileOf(right)]), 'cpu')
  expect(merged.root.total).toBe(treeOf(left).root.total + treeOf(right).root.total)
})

it('WebAssembly and native functions get readable names', () => {
  const named = (name: string, file = '') => Object.values(toFunctionInfo({ name, file }))
  expect(named('(garbage collector)')).toEqual(['garbage collector', '', 'native'])
  expect(named('js-to-wasm:i:i')).toEqual(named('js-to-wasm:ii:'))
  expect(named('crc32', 'wasm://wasm/0a1b')).toEqual(['crc32', 'WebAssembly', 'wasm'])
  expect(named('wasm-function[7]', 'wasm://wasm/0a1b')).toEqual(['wasm-function[7]', 'WebAssembly 0a1b', 'wasm'])
  expect(named('(anonymous:L#241:C#3)', 'a.ts')).toEqual(['(anonymous)', 'a.ts', 'source'])
  expect(named('emit', 'node:events')).toEqual(['emit', 'node:events', 'node'])
  expect(named('h', '/app/node_modules/preact/index.js')).toEqual(['h', 'preact/index.js', 'package'])
  expect(named('get', 'packages/storage/src/get.ts')[2]).toBe('source')
})
