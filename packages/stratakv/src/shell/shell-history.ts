import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

const maxLineCount = 1000

/** Returns the path of the shell history file, following the XDG base directory specification. */
export function historyFile(environment: NodeJS.ProcessEnv): string {
  return join(environment.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'stratakv', 'history')
}

/** Returns the history, newest first, or an empty list if the file is unreadable. */
export function readHistory(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split('\n').filter(Boolean).reverse()
  } catch {
    return []
  }
}

/**
 * Saves the newest lines. Only the user can read the file, because commands may contain stored values. Write errors are
 * ignored, because the shell works without a history.
 */
export function saveHistory(file: string, newestFirst: readonly string[]): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    writeFileSync(file, `${newestFirst.slice(0, maxLineCount).reverse().join('\n')}\n`, { mode: 0o600 })
  } catch {}
}
