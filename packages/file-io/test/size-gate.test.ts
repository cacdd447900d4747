import { describe, expect, it } from 'vitest'
import { SizeGate } from '../src/size-gate.ts'

/** A task that adds its name to `started` when it starts, and finishes when the test calls its `end`. */
function work(name: string, begun: string[]) {
  let end = () => {}
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  return {
    end: () => end(),
    body: () => {
      begun.push(name)
      return ended
    },
  }
}

const turns = async () => {
  for (let hop = 0; hop < 20; hop++) await undefined
}

describe('ResizeLock', () => {
  it('runs writes concurrently, and a resize exclusively', async () => {
    const gate = new SizeGate()
    const begun: string[] = []
    const [first, second, resize, third] = ['first', 'second', 'resize', 'third'].map((name) => work(name, begun))
    const calls = [
      gate.write(first!.body),
      gate.write(second!.body),
      gate.resize(resize!.body),
      gate.write(third!.body),
    ]
    await turns()
    expect(begun).toEqual(['first', 'second'])
    first!.end()
    await turns()
    expect(begun).toEqual(['first', 'second'])
    second!.end()
    await turns()
    expect(begun).toEqual(['first', 'second', 'resize'])
    resize!.end()
    await turns()
    expect(begun).toEqual(['first', 'second', 'resize', 'third'])
    third!.end()
    await Promise.all(calls)
  })

  it('serializes resizes, and continues after a failed one', async () => {
    const gate = new SizeGate()
    const begun: string[] = []
    const second = work('second', begun)
    const failing = gate.resize(async () => {
      begun.push('first')
      throw new RangeError('no')
    })
    const calls = [gate.resize(second.body), gate.write(async () => begun.push('write'))]
    await expect(failing).rejects.toBeInstanceOf(RangeError)
    await turns()
    expect(begun).toEqual(['first', 'second'])
    second.end()
    await Promise.all(calls)
    expect(begun).toEqual(['first', 'second', 'write'])
  })

  it('is released after a failed write', async () => {
    const gate = new SizeGate()
    await expect(gate.write(() => Promise.reject(new RangeError('no')))).rejects.toBeInstanceOf(RangeError)
    expect(await gate.resize(async () => 'resized')).toBe('resized')
  })
})
