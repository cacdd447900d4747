/** The number of level-0 files after a flush or compaction. */
export interface Level0Count {
  /** Unix time in milliseconds. */
  readonly at: number
  readonly count: number
}

const timePattern = /^(\d{4})\/(\d\d)\/(\d\d)-(\d\d):(\d\d):(\d\d)\.(\d{3})\d{3} \S+ /
const flushPattern = /^Level-0 table #\d+: [1-9]\d* bytes OK/
const compactionPattern = /^compacted to: files\[ (\d+) /

/**
 * Reads the level-0 file count over time from LevelDB's info log (`LOG`), which records each memtable flush and the
 * file count after each compaction. Before the first compaction the count can be too high, because LevelDB places a
 * flushed file at a deeper level if it overlaps no other file.
 */
export function parseLevel0Counts(log: string): Level0Count[] {
  const counts: Level0Count[] = []
  let count = 0
  for (const line of log.split('\n')) {
    const time = timePattern.exec(line)
    if (time === null) continue
    const message = line.slice(time[0].length)
    const compacted = compactionPattern.exec(message)
    if (compacted !== null) count = Number(compacted[1])
    else if (flushPattern.test(message)) count++
    else continue
    const [year, month, day, hour, minute, second, ms] = time.slice(1).map(Number) as [number, ...number[]]
    counts.push({ at: new Date(year, month! - 1, day, hour, minute, second, ms).getTime(), count })
  }
  return counts
}

/** Returns the maximum number of level-0 files in each second, starting at `startedAt`. */
export function maxLevel0FilesPerSecond(counts: readonly Level0Count[], startedAt: number, seconds: number): number[] {
  return Array.from({ length: seconds }, (_, second) => {
    const [from, to] = [startedAt + second * 1000, startedAt + (second + 1) * 1000]
    const before = counts.findLast(({ at }) => at < from)?.count ?? 0
    const within = counts.filter(({ at }) => at >= from && at < to)
    return Math.max(before, ...within.map(({ count }) => count))
  })
}
