import { describe, expect, it } from 'vitest'
import { ResizeLock } from '../src/resize-lock.ts'

/** A task that adds its name to `started` when it starts, and finishes when the test calls its `end`. */
function work(name: string, started: string[]) {
  let end = () => {}
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  return {
    end: () => end(),
    body: () => {
      started.push(name)
      return ended
    },
  }
}

const flushMicrotasks = async () => {
  for (let hop = 0; hop < 20; hop++) await undefined
}

describe('ResizeLock', () => {
  it('runs writes concurrently, and a resize exclusively', async () => {
    const resizeLock = new ResizeLock()
    const started: string[] = []
    const [first, second, resize, third] = ['first', 'second', 'resize', 'third'].map((name) => work(name, started))
    const calls = [
      resizeLock.write(first!.body),
      resizeLock.write(second!.body),
      resizeLock.resize(resize!.body),
      resizeLock.write(third!.body),
    ]
    await flushMicrotasks()
    expect(started).toEqual(['first', 'second'])
    first!.end()
    await flushMicrotasks()
    expect(started).toEqual(['first', 'second'])
    second!.end()
    await flushMicrotasks()
    expect(started).toEqual(['first', 'second', 'resize'])
    resize!.end()
    await flushMicrotasks()
    expect(started).toEqual(['first', 'second', 'resize', 'third'])
    third!.end()
    await Promise.all(calls)
  })

  it('serializes resizes, and continues after a failed one', async () => {
    const resizeLock = new ResizeLock()
    const started: string[] = []
    const second = work('second', started)
    const failing = resizeLock.resize(async () => {
      started.push('first')
      throw new RangeError('no')
    })
    const calls = [resizeLock.resize(second.body), resizeLock.write(async () => started.push('write'))]
    await expect(failing).rejects.toBeInstanceOf(RangeError)
    await flushMicrotasks()
    expect(started).toEqual(['first', 'second'])
    second.end()
    await Promise.all(calls)
    expect(started).toEqual(['first', 'second', 'write'])
  })

  it('is released after a failed write', async () => {
    const resizeLock = new ResizeLock()
    await expect(resizeLock.write(() => Promise.reject(new RangeError('no')))).rejects.toBeInstanceOf(RangeError)
    expect(await resizeLock.resize(async () => 'resized')).toBe('resized')
  })
})
