import assert from 'node:assert/strict'
import { runProgram } from '../child-program.ts'
import { commandPath } from '../process-startup.ts'

const maxCommandMs = 300_000

/** The CLI prints a stack only for a bug. */
export const isStackTrace = (line: string) => /\bat .*\.js:\d+/.test(line)

/** Runs a `stratakv` command. @throws if it hangs or prints a stack trace, but not if it reports an error */
export async function runCommand(
  log: (line: string) => void,
  ...args: string[]
): Promise<{ readonly isOk: boolean; readonly output: string }> {
  const { code, lines, timedOut } = await runProgram(process.execPath, [commandPath(), ...args], maxCommandMs, {
    hasOwnSession: true,
  })
  const [command, output] = [`stratakv ${args.join(' ')}`, lines.join('\n')]
  if (code !== 0 || args[1] !== 'status')
    log(`${command}: exit code ${code}: ${lines.slice(-3).join(' | ').slice(0, 600)}`)
  assert(!timedOut, `${command} did not end`)
  assert(!lines.some(isStackTrace), `${command} crashed: ${output}`)
  return { isOk: code === 0, output }
}
