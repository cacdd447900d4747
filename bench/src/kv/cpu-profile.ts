import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The fields of a `.cpuprofile` that are needed to compute self time. */
interface CpuProfile {
  readonly nodes: readonly {
    readonly id: number
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number }
  }[]
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

/** The `count` functions with the highest self time, excluding idle time. */
export function topFunctionsBySelfTime(directory: string, count: number): readonly string[] {
  const files = readdirSync(directory)
    .filter((name) => name.endsWith('.cpuprofile'))
    .map((name) => join(directory, name))
    .sort((left, right) => statSync(right).size - statSync(left).size)
  if (files[0] === undefined) return []
  const profile = JSON.parse(readFileSync(files[0], 'utf8')) as CpuProfile
  const namesByNodeId = new Map(
    profile.nodes.map(({ id, callFrame: { functionName, url, lineNumber } }) => [
      id,
      `${functionName || '(anonymous)'} ${url.split('/').slice(-3).join('/')}${url === '' ? '' : `:${lineNumber + 1}`}`,
    ]),
  )
  const selfTime = new Map<string, number>()
  let busyMicros = 0
  for (const [index, sample] of profile.samples.entries()) {
    const name = namesByNodeId.get(sample)!
    if (name.startsWith('(idle)')) continue
    const elapsed = profile.timeDeltas[index] ?? 0
    busyMicros += elapsed
    selfTime.set(name, (selfTime.get(name) ?? 0) + elapsed)
  }
  return [...selfTime]
    .sort(([, left], [, right]) => right - left)
    .slice(0, count)
    .map(([name, elapsed]) => `${((elapsed / busyMicros) * 100).toFixed(1).padStart(5)}%  ${name}`)
}
