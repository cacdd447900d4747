import { StrataError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** An argument of a command: `key`, `key=value` or `key=(value, value)`. */
export interface ScenarioArgument {
  readonly key: string
  /** Empty when there is no `=`. */
  readonly values: readonly string[]
}

/** One command of a scenario file, with the output that is expected of it. */
export interface ScenarioCommand {
  /** Number of the line on which the command begins, from 1. */
  readonly line: number
  readonly name: string
  readonly arguments: readonly ScenarioArgument[]
  /** The lines between the command and `----`. */
  readonly input: string
  /** The expected output. It ends with a line break, unless it is empty. */
  readonly expected: string
}

export class ScenarioSyntaxError extends StrataError {
  readonly code = 'SCENARIO_SYNTAX'
  readonly line: number
  constructor(line: number, detail: string) {
    super(`line ${line}: ${detail}`)
    this.line = line
  }
}

const scenarioArgumentCheck = is.having<ScenarioArgument>({ key: is.string, values: is.arrayOf(is.string) })
const scenarioCommandCheck = is.having<ScenarioCommand>({
  line: is.anyNumber,
  name: is.string,
  arguments: is.arrayOf(scenarioArgumentCheck),
  input: is.string,
  expected: is.string,
})
const commandsCheck = is.arrayOf(scenarioCommandCheck)

/**
 * Parses a scenario file in the format of cockroachdb/datadriven. The file consists of blocks separated by blank lines.
 * A block is a command, input lines, a `----` line, and the expected output up to the next blank line. Output that
 * contains blank lines is enclosed in double `----` lines. A command that ends with a backslash continues on the next
 * line. Between blocks, lines that start with `#` are comments.
 * @throws ScenarioSyntaxError
 */
export function parseScenarioFile(text: string): ScenarioCommand[] {
  checkArgument('text', text, is.string)
  const lines = text.split('\n').map((line) => (line.endsWith('\r') ? line.slice(0, -1) : line))
  const commands: ScenarioCommand[] = []
  let lineIndex = 0
  while (lineIndex < lines.length) {
    if (isBlank(lines[lineIndex]!) || lines[lineIndex]!.startsWith('#')) {
      lineIndex++
      continue
    }

    const line = lineIndex + 1
    let commandLine = lines[lineIndex++]!.trim()
    while (commandLine.endsWith('\\') && lineIndex < lines.length)
      commandLine = `${commandLine.slice(0, -1)} ${lines[lineIndex++]!.trim()}`

    const input: string[] = []
    while (lineIndex < lines.length && lines[lineIndex] !== separator) input.push(lines[lineIndex++]!)
    if (lineIndex === lines.length)
      throw new ScenarioSyntaxError(line, `missing ${separator} line after ${commandLine}`)
    lineIndex++

    const isFenced = lines[lineIndex] === separator
    if (isFenced) lineIndex++
    const output: string[] = []
    while (lineIndex < lines.length) {
      if (isFenced ? lines[lineIndex] === separator && lines[lineIndex + 1] === separator : isBlank(lines[lineIndex]!))
        break
      output.push(lines[lineIndex++]!)
    }
    if (isFenced && lineIndex === lines.length)
      throw new ScenarioSyntaxError(line, `unterminated output: expected two ${separator} lines`)
    if (isFenced) lineIndex += 2

    const [name, ...rest] = tokenize(commandLine, line)
    commands.push({
      line,
      name: name!.key,
      arguments: rest,
      input: input.join('\n'),
      expected: output.map((row) => `${row}\n`).join(''),
    })
  }
  return commands
}

/** A command whose output was not as expected. */
export interface ScenarioMismatch {
  readonly command: ScenarioCommand
  readonly actual: string
}

/**
 * Runs the commands in order, and returns the first command whose output differs from its expected output. `run`
 * returns a command's output; if `run` throws, the output is the error's name and message. A line break is appended to
 * non-empty output that does not end with one.
 */
export async function runScenario(
  commands: readonly ScenarioCommand[],
  run: (command: ScenarioCommand) => string | Promise<string>,
): Promise<ScenarioMismatch | undefined> {
  checkArgument('commands', commands, commandsCheck)
  checkArgument('run', run, is.function)
  for (const command of commands) {
    let output: string
    try {
      output = await run(command)
    } catch (error) {
      output = error instanceof Error ? `${error.name}: ${error.message}` : String(error)
    }
    const actual = output === '' || output.endsWith('\n') ? output : `${output}\n`
    if (actual !== command.expected) return { command, actual }
  }
  return undefined
}

const separator = '----'

function isBlank(line: string): boolean {
  return line.trim() === ''
}

function tokenize(commandLine: string, line: number): ScenarioArgument[] {
  const tokens: ScenarioArgument[] = []
  const tokenPattern = /\s*([^\s=()]+)(?:=(?:\(([^()]*)\)|([^\s()]*)))?(?=\s|$)/gy
  let end = 0
  for (let match = tokenPattern.exec(commandLine); match !== null; match = tokenPattern.exec(commandLine)) {
    const [, key, list, value] = match
    const values = list !== undefined ? splitList(list) : value !== undefined ? [value] : []
    tokens.push({ key: key!, values })
    end = tokenPattern.lastIndex
  }
  if (tokens.length === 0 || commandLine.slice(end).trim() !== '') {
    throw new ScenarioSyntaxError(line, `cannot parse ${commandLine.slice(end).trim()} as a command or argument`)
  }
  return tokens
}

function splitList(list: string): string[] {
  return list.trim() === '' ? [] : list.split(',').map((value) => value.trim())
}
