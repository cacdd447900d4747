import { FileIoError, type KvEngine, NoSpaceError, type RaftLogEngine } from '@stratakv/core'

/** Steps of a write that {@link failAt} can make fail, by the name that test titles show. */
const steps = {
  'the log rejects the entries': { at: 'log', isDone: false },
  'the log has the entries, and its sync fails': { at: 'log', isDone: true },
  'the engine rejects the changes': { at: 'engine', isDone: false },
  'the engine has the changes, and its sync fails': { at: 'engine', isDone: true },
} as const

export type FailingStep = keyof typeof steps

export const failingSteps = Object.keys(steps) as readonly FailingStep[]

/** Makes every later write to one of the two engines fail. Returns a function that undoes this. */
export function failAt(step: string, engines: { readonly engine: KvEngine; readonly logEngine?: RaftLogEngine }) {
  const { at, isDone } = steps[step as FailingStep]
  const failing = (at === 'log' ? engines.logEngine! : engines.engine) as {
    write: (...call: never) => Promise<unknown>
  }
  const { write } = failing
  failing.write = async (...call) => {
    if (!isDone) throw new NoSpaceError('/data')
    await write.apply(failing, call)
    throw new FileIoError('/data', 'sync', 'EIO')
  }
  return () => {
    failing.write = write
  }
}
