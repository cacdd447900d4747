import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import type { TikvClient } from '@stratakv/client'
import { StrataError } from '@stratakv/core'
import { formatKey } from '@stratakv/dashboard/internal'
import { Command, CommanderError } from 'commander'
import { CommandError } from '../command-error.ts'
import { DataClient, type KeyMode } from '../data/data-client.ts'
import { dataCommands } from '../data/data-commands.ts'
import { readHistory, saveHistory } from './shell-history.ts'
import { completionRange, parsePartialWord, quoteWord, splitWords } from './shell-line.ts'
import { ShellTransaction } from './shell-transaction.ts'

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
  #transaction: ShellTransaction | undefined
  /** Set while `watch` runs. */
  #watch: AbortController | undefined
  #isExiting = false
  #failureCount = 0

  constructor(deps: ShellDeps, options: ShellOptions) {
    this.#deps = deps
    this.#options = options
    this.#dataClient = new DataClient(deps.client, options.mode)
  }

  /** Resolves to the number of failures. A transaction that is still open at the end is rolled back, and counts as one. */
  async run(): Promise<number> {
    const { input, output } = this.#deps
    const { isInteractive, historyFile } = this.#options
    const readline = createInterface({
      input,
      ...(isInteractive
        ? {
            output,
            terminal: true,
            history: readHistory(historyFile),
            removeHistoryDuplicates: true,
            completer: (line: string, done: (error: null, result: [string[], string]) => void) =>
              void this.#complete(line).then((result) => done(null, result)),
          }
        : {}),
    })
    if (isInteractive) readline.on('history', (newestFirst: string[]) => saveHistory(historyFile, newestFirst))

    let isClosed = false
    readline.on('close', () => {
      isClosed = true
    })
    readline.on('SIGINT', () => {
      if (this.#watch !== undefined) return this.#watch.abort()
      this.#isExiting = true
      output.write('\n')
      readline.close()
    })

    const prompt = () => {
      readline.setPrompt(`${this.#dataClient.mode}${this.#transaction === undefined ? '' : '*'}> `)
      if (isInteractive && !isClosed) readline.prompt()
    }
    prompt()
    for await (const line of readline) {
      // Ctrl-C also discards lines that were typed or pasted ahead, because one of them may be a commit.
      if (this.#isExiting) break
      await this.#execute(splitWords(line).map(({ text }) => text))
      if (this.#isExiting) break
      prompt()
    }
    readline.close()

    if (this.#transaction !== undefined) {
      await this.#endTransaction().rollback()
      this.#failureCount++
      this.#deps.errors.write('the open transaction was rolled back: nothing was committed\n')
    }
    return this.#failureCount
  }

  async #execute(words: readonly string[]): Promise<void> {
    if (words.length === 0 || words[0]!.startsWith('#')) return

    const isTransactional = this.#transaction !== undefined || words[0] === 'begin'
    if (words[0] === 'watch') this.#watch = new AbortController()
    try {
      await this.#buildParser().parseAsync([...words], { from: 'user' })
    } catch (error) {
      // Commander also throws after printing help, and has already printed its errors.
      if (error instanceof CommanderError && error.exitCode === 0) return
      if (error instanceof StrataError) this.#deps.errors.write(`error: ${error.message}\n`)
      else if (!(error instanceof CommanderError)) throw error
      this.#failureCount++
      // If the script continued, it would commit only a part of the transaction.
      if (
        isTransactional &&
        !this.#options.isInteractive &&
        !(error instanceof CommandError && error.code === 'STRATAKV_KEY_NOT_FOUND')
      ) {
        this.#isExiting = true
        this.#deps.errors.write('the rest of the input was skipped, because a transaction failed\n')
      }
    } finally {
      this.#watch = undefined
    }
  }

  #checkNoTransaction(): void {
    if (this.#transaction !== undefined)
      throw new CommandError('STRATAKV_SHELL_TRANSACTION', 'a transaction is open: run commit or rollback first')
  }

  #endTransaction(): ShellTransaction {
    const transaction = this.#transaction
    if (transaction === undefined)
      throw new CommandError('STRATAKV_SHELL_TRANSACTION', 'no transaction is open: run begin first')
    this.#transaction = undefined
    return transaction
  }

  #transactionCommands(): Command[] {
    const { client, errors } = this.#deps
    return [
      new Command('begin').description('Begin a transaction. The prompt shows * while it is open.').action(async () => {
        this.#checkNoTransaction()
        if (this.#dataClient.mode === 'raw')
          throw new CommandError('STRATAKV_SHELL_TRANSACTION', 'raw keys have no transactions: run txn first')
        this.#transaction = new ShellTransaction(client, await client.begin())
      }),
      new Command('commit')
        .description('Commit the transaction. Fails if another one has changed a key that it read or wrote.')
        .action(async () => {
          const commitTs = await this.#endTransaction().commit()
          errors.write(commitTs === undefined ? 'nothing to commit\n' : `committed at ${commitTs}\n`)
        }),
      new Command('rollback')
        .description('Discard the writes of the transaction.')
        .action(() => this.#endTransaction().rollback()),
    ]
  }

  /**
   * Builds the command parser. It is rebuilt for each line, because commander would retain the flags of the previous
   * line.
   */
  #buildParser(): Command {
    const { output, errors, client } = this.#deps
    const switchTo = (mode: KeyMode, description: string) =>
      new Command(mode).description(description).action(() => {
        this.#checkNoTransaction()
        this.#dataClient = new DataClient(client, mode)
      })
    const commands = [
      ...dataCommands({
        run: (_, work) => work(this.#transaction?.dataClient ?? this.#dataClient),
        write: (data) => output.write(data),
        printNotice: (line) => errors.write(`${line}\n`),
        watchSignal: this.#watch?.signal,
      }),
      ...this.#transactionCommands(),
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
      const range = completionRange(text)
      const scanOptions = { limit: maxCompletions, reverse: false, keysOnly: true }
      const completions: string[] = []
      for await (const { key } of this.#dataClient.scan(range, scanOptions)) {
        const keyText = formatKey(key)
        if (!text.startsWith('[') || keyText.startsWith(text)) completions.push(`${quoteWord(keyText)} `)
      }
      return [completions, rawText]
    } catch {
      // An incomplete escape sequence or an unreachable cluster yields no completions.
      return [[], rawText]
    }
  }
}
