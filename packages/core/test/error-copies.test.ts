import { expect, it } from 'vitest'
import { AssertionError, ClosedError, StrataError } from '../src/index.ts'

it('instanceof recognizes the errors of another copy of the package', async () => {
  // The query makes Node evaluate the module a second time.
  const other: typeof import('../src/errors.ts') = await import(new URL('../src/errors.ts?copy', import.meta.url).href)
  expect(other.StrataError).not.toBe(StrataError)
  class PoolClosedError extends other.ClosedError {}
  const error: unknown = new PoolClosedError('pool')
  for (const type of [StrataError, ClosedError]) expect(error instanceof type).toBe(true)
  expect(error instanceof AssertionError).toBe(false)
  expect(new ClosedError('file') instanceof PoolClosedError).toBe(false)
  expect(new ClosedError('file') instanceof other.ClosedError).toBe(true)
  for (const value of [undefined, null, 'text', {}, new Error('plain')])
    expect((value as unknown) instanceof StrataError).toBe(false)
})

it('ignores the suffix that a bundler adds to a name, but keeps the classes of one copy apart', () => {
  class ClosedError2 extends StrataError {
    readonly code = 'OTHER_CLOSED'
  }
  expect(new ClosedError2('closed').name).toBe('ClosedError')
  expect(new ClosedError2('closed') instanceof ClosedError).toBe(false)
})
