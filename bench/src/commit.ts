import { runCommand } from './kv/process.ts'

/**
 * Returns the abbreviated hash of the commit that is checked out in `root`, followed by `-dirty` if a file differs from
 * it. Results and documentation do not count, because recording a benchmark changes them. Returns `unknown` if git cannot
 * name a commit, as in a source archive.
 */
export async function describeCommit(root: string): Promise<string> {
  const hash = await runCommand('git', ['rev-parse', '--short=8', 'HEAD'], root).catch(() => undefined)
  if (hash === undefined) return 'unknown'

  const paths = ['.', ':!bench/results', ':!docs']
  const changes = await runCommand('git', ['status', '--porcelain', '--untracked-files=all', '--', ...paths], root)
  return changes === '' ? hash.trim() : `${hash.trim()}-dirty`
}
