/** The arguments of strace, before `-o FILE` and the command. With `-z`, a call is printed in one line when it has ended. */
export const straceArguments = [
  '-f',
  '-z',
  '-qq',
  '-e',
  'trace=openat,close,fsync,fdatasync,write,writev,pwrite64,pwritev',
]

/**
 * Returns the number of completed syncs before each write to stdout, counted from the previous one. A write to a file
 * that was opened with O_SYNC or O_DSYNC is a sync too.
 */
export function syncsPerResponse(trace: string): number[] {
  const synchronousFiles = new Set<string>()
  const counts: number[] = []
  let count = 0
  for (const [line, call, fd, result] of trace.matchAll(/^\d+ +(\w+)\((\w+).* = (\d+)$/gm)) {
    if (call === 'openat') {
      if (/\bO_D?SYNC\b/.test(line)) synchronousFiles.add(result!)
    } else if (call === 'close') synchronousFiles.delete(fd!)
    else if (call!.endsWith('sync') || synchronousFiles.has(fd!)) count++
    else if (fd === '1') {
      counts.push(count)
      count = 0
    }
  }
  return counts
}
