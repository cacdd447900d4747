import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import type { TikvClient } from '@stratakv/client'
import { fromEscapedText, StrataError, toEscapedText } from '@stratakv/core'
import { Command, CommanderError } from 'commander'
import { DataClient, type KeyMode } from '../data/data-client.ts'
import { dataCommands } from '../data/data-commands.ts'
import { readHistory, saveHistory } from './shell-history.ts'
import { parsePartialWord, quoteWord, splitWords } from './shell-line.ts'

export interface ShellDeps {
  readonly client: TikvClient
  readonly input: Readable
  readonly output: Writable
  /** Receives errors and notices. */
  readonly errors: Writable
}

export interface ShellOptions {
  readonly mode: KeyMode
  /** Enables the prompt, history and tab completion. */
  readonly isInteractive: boolean
  readonly historyFile: string
}

/** Maximum number of keys offered as completions. */
const maxCompletions = 50

/** Reads commands line by line until the input ends. */
export class Shell {
  readonly #deps: ShellDeps
  readonly #options: ShellOptions
  #dataClient: DataClient
  #isExiting = false
  #failureCount = 0

  constructor(deps: ShellDeps, options: ShellOptions) {
    this.#deps = deps
    this.#options = options
    this.#dataClient = new DataClient(deps.client, options.mode)
  }

  /** Resolves to the number of lines that failed. */
  async run(): Promise<number> {
    const { input, output } = this.#deps
    const { isInteractive, historyFile } = this.#options
    const readline = createInterface({
      input,
      ...(isInteractive
        ? {
            output,
            history: readHistory(historyFile),
            removeHistoryDuplicates: true,
            completer: (line: string, done: (error: null, result: [string[], string]) => void) =>
              void this.#complete(line).then((result) => done(null, result)),
          }
        : {}),
    })
    if (isInteractive) readline.on('history', (newestFirst: string[]) => saveHistory(historyFile, newestFirst))
    const prompt = () => {
      readline.setPrompt(`${this.#dataClient.mode}> `)
      if (isInteractive) readline.prompt()
    }
    prompt()
    for await (const line of readline) {
      await this.#execute(splitWords(line).map(({ text }) => text))
      if (this.#isExiting) break
      prompt()
    }
    readline.close()
    return this.#failureCount
  }

  async #execute(words: readonly string[]): Promise<void> {
    if (words.length === 0 || words[0]!.startsWith('#')) return
    try {
      await this.#buildParser().parseAsync([...words], { from: 'user' })
    } catch (error) {
      // Commander has already printed its error. It also throws after printing help.
      if (error instanceof CommanderError) {
        if (error.exitCode !== 0) this.#failureCount++
        return
      }
      if (!(error instanceof StrataError)) throw error
      this.#failureCount++
      this.#deps.errors.write(`error: ${error.message}\n`)
    }
  }

  /**
   * Builds the command parser. It is rebuilt for each line, because commander would retain the flags of the previous
   * line.
   */
  #buildParser(): Command {
    const { output, errors, client } = this.#deps
    const switchTo = (mode: KeyMode, description: string) =>
      new Command(mode).description(description).action(() => {
        this.#dataClient = new DataClient(client, mode)
      })
    const commands = [
      ...dataCommands({
        run: (_, work) => work(this.#dataClient),
        print: (line) => output.write(`${line}\n`),
        printNotice: (line) => errors.write(`${line}\n`),
      }),
      switchTo('txn', 'Switch to transactional keys.'),
      switchTo('raw', 'Switch to raw keys.'),
      new Command('exit').description('Exit the shell (or press Ctrl-D).').action(() => {
        this.#isExiting = true
      }),
    ]
    const shell = new Command().helpOption(false)
    for (const command of [shell, ...commands]) {
      command
        .exitOverride()
        .configureOutput({ writeOut: (text) => output.write(text), writeErr: (text) => errors.write(text) })
        .configureHelp({
          commandUsage: (helpTarget) =>
            helpTarget === shell ? 'COMMAND' : `${helpTarget.name()} ${helpTarget.usage()}`,
        })
    }
    for (const command of commands) shell.addCommand(command)
    return shell
  }

  /** Returns the completions for the last word, and that word. */
  async #complete(line: string): Promise<[string[], string]> {
    const { kind, text, rawText } = parsePartialWord(line)
    const names = [...this.#buildParser().commands.map((command) => command.name()), 'help']
    if (kind === 'command') return [names.filter((name) => name.startsWith(text)).map((name) => `${name} `), rawText]
    try {
      const prefix = fromEscapedText(text)
      const scanOptions = { limit: maxCompletions, reverse: false, keysOnly: true }
      const completions: string[] = []
      for await (const { key } of this.#dataClient.scan({ prefix }, scanOptions))
        completions.push(`${quoteWord(toEscapedText(key))} `)
      return [completions, rawText]
    } catch {
      // An incomplete escape sequence or an unreachable cluster yields no completions.
      return [[], rawText]
    }
  }
}
