import { readdir, readFile, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { ScenarioSyntaxError } from '@stratakv/testkit/internal'
import { runScenarioText } from './scenario-run.ts'

/**
 * Runs the scenario files in `directories`, and prints one line per file. Returns the exit code: 1 if any file fails, and 2
 * if a directory has no scenario files.
 */
export async function runScenarioFiles(directories: readonly string[]): Promise<number> {
  let passed = 0
  let failed = 0
  for (const directory of directories) {
    const files = await scenarioFiles(directory)
    if (files === undefined || files.length === 0) {
      console.error(`no scenario files (*.txt) found in ${directory}`)
      return 2
    }
    for (const file of files) {
      const name = relative(directory, file) || file
      if (await runFile(file, name)) passed++
      else failed++
    }
  }
  console.log(`${passed} passed, ${failed} failed`)
  return failed === 0 ? 0 : 1
}

async function runFile(file: string, name: string): Promise<boolean> {
  try {
    const outcome = await runScenarioText(await readFile(file, 'utf8'))
    if (outcome.passed) {
      console.log(`pass ${name}`)
      return true
    }
    console.log(`FAIL ${name}:${outcome.line} ${outcome.command}\n${formatDiff(outcome.expected, outcome.actual)}`)
  } catch (error) {
    if (!(error instanceof ScenarioSyntaxError)) throw error
    console.log(`FAIL ${name}:${error.line} ${error.message}`)
  }
  return false
}

/**
 * Formats a simple diff: up to three common lines of context, then the expected lines (`-`) and the actual lines (`+`)
 * between the common prefix and suffix.
 */
function formatDiff(expected: string, actual: string): string {
  const expectedLines = expected.split('\n')
  const actualLines = actual.split('\n')
  let commonPrefixLength = 0
  while (
    commonPrefixLength < expectedLines.length &&
    commonPrefixLength < actualLines.length &&
    expectedLines[commonPrefixLength] === actualLines[commonPrefixLength]
  )
    commonPrefixLength++
  let commonSuffixLength = 0
  while (
    commonSuffixLength < expectedLines.length - commonPrefixLength &&
    commonSuffixLength < actualLines.length - commonPrefixLength &&
    expectedLines.at(-1 - commonSuffixLength) === actualLines.at(-1 - commonSuffixLength)
  )
    commonSuffixLength++
  const contextLines = expectedLines
    .slice(Math.max(0, commonPrefixLength - 3), commonPrefixLength)
    .map((line) => `    ${line}`)
  const missing = expectedLines
    .slice(commonPrefixLength, expectedLines.length - commonSuffixLength)
    .map((line) => `  - ${line}`)
  const extra = actualLines
    .slice(commonPrefixLength, actualLines.length - commonSuffixLength)
    .map((line) => `  + ${line}`)
  return [...contextLines, ...missing, ...extra].join('\n')
}

/** Returns `path` if it is a file, or all `.txt` files below it, sorted. Returns `undefined` if it does not exist. */
async function scenarioFiles(path: string): Promise<string[] | undefined> {
  const found = await stat(path).catch(() => undefined)
  if (found === undefined) return undefined
  if (found.isFile()) return [path]
  const entries = await readdir(path, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile() && entry.name.endsWith('.txt'))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
}
