import { renderFlameGraphSvg, stackTree } from '@stratakv/profiler/stacks'
import { expect, it } from 'vitest'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'

const cpu = { type: 'cpu', unit: 'nanoseconds' }

/** An image of samples whose stacks are the keys, `main;read`. */
function imageOf(stacks: Readonly<Record<string, number>>): string {
  const builder = new ProfileBuilder([cpu])
  for (const [text, value] of Object.entries(stacks)) {
    const frames = text.split(';').map((name) => builder.frame({ name, file: 'a.js', line: 1 }))
    const stack = frames.reduce((caller, frame) => builder.stack(caller, frame), 0)
    builder.add(stack, [value])
  }
  const profile = builder.build({ unixMs: 0, durationMs: 1 }, { sampleType: cpu, amount: 1 })
  return renderFlameGraphSvg(stackTree(profile, 'cpu'), 'a & b')
}

/** Returns the left edge and width of each box, keyed by its tooltip. */
function boxesOf(image: string): Record<string, number[]> {
  const boxes = image.matchAll(/<g><title>(.*?)<\/title><rect x="([\d.]+)" y="(\d+)" width="([\d.]+)"/g)
  return Object.fromEntries(Array.from(boxes, ([, about, ...place]) => [about, place.map(Number)]))
}

it('sizes each call by its share, below its caller, and omits invisible ones', () => {
  expect(boxesOf(imageOf({ 'main;read': 1e6, 'main;write': 3e6, 'main;dust': 1 }))).toEqual({
    'all, 100.00 %': [0, 36, 1200],
    'main, a.js, 100.00 %': [0, 54, 1200],
    'write, a.js, 75.00 %': [0, 72, 900],
    'read, a.js, 25.00 %': [900, 72, 300],
  })
})

it('renders arbitrary names and a profile without samples', () => {
  const image = imageOf({ '<script>\u{1}\ud800&': 1 })
  expect(image).toContain('&lt;script&gt;\u{fffd}\u{fffd}&amp;')
  expect(image).toContain('>a &amp; b</text>')
  expect(boxesOf(imageOf({}))).toEqual({ 'nothing was recorded': [0, 36, 1200] })
})
