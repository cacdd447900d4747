import { StrataError } from '@stratakv/core'
import type { ScenarioCommand } from '@stratakv/testkit/internal'

/**
 * An unknown command or invalid arguments in a scenario file. Unlike an error from a Raft node, this error is not part
 * of the expected output, and aborts the scenario.
 */
export class ScenarioCommandError extends StrataError {
  readonly code = 'SCENARIO_COMMAND'
}

/** The arguments of a scenario command. Its handler must consume all of them: see `assertAllConsumed`. */
export class Arguments {
  readonly #command: ScenarioCommand
  readonly #consumedKeys = new Set<string>()
  #position = 0

  constructor(command: ScenarioCommand) {
    this.#command = command
  }

  /** Consumes the next positional argument. `description` describes it in the error message. */
  next(description: string): string {
    const positionals = this.rest
    const found = positionals[0]
    if (found === undefined) throw new ScenarioCommandError(`${this.#command.name} is missing ${description}`)
    this.#position++
    return found
  }

  /** The positional arguments that have not been consumed. */
  get rest(): readonly string[] {
    return this.#positionals.slice(this.#position)
  }

  takeRest(): readonly string[] {
    const { rest } = this
    this.#position += rest.length
    return rest
  }

  nextInteger(): number {
    return integer(this.next('a node ID, count or index'), 'a node ID, count or index')
  }

  has(key: string): boolean {
    return this.#command.arguments.some((argument) => argument.key === key && argument.values.length > 0)
  }

  list(key: string): readonly string[] | undefined {
    this.#consumedKeys.add(key)
    return this.#command.arguments.find((argument) => argument.key === key && argument.values.length > 0)?.values
  }

  text(key: string): string | undefined {
    return this.list(key)?.[0]
  }

  integer(key: string): number | undefined {
    const text = this.text(key)
    return text === undefined ? undefined : integer(text, key)
  }

  ids(key: string): readonly number[] | undefined {
    return this.list(key)?.map((text) => integer(text, key))
  }

  flag(key: string): boolean {
    const text = this.text(key)
    if (text !== undefined && text !== 'true' && text !== 'false') {
      throw new ScenarioCommandError(`${key} must be true or false, not ${text}`)
    }
    return text === 'true'
  }

  /** @throws ScenarioCommandError for an argument that was not consumed */
  assertAllConsumed(): void {
    const extra = [
      ...this.rest,
      ...this.#command.arguments
        .filter(({ key, values }) => values.length > 0 && !this.#consumedKeys.has(key))
        .map(({ key }) => key),
    ]
    if (extra.length > 0) throw new ScenarioCommandError(`${this.#command.name} does not accept ${extra.join(', ')}`)
  }

  get #positionals(): readonly string[] {
    return this.#command.arguments.filter(({ values }) => values.length === 0).map(({ key }) => key)
  }
}

function integer(text: string, description: string): number {
  if (!/^\d+$/.test(text)) throw new ScenarioCommandError(`${description} must be a number, not ${text}`)
  return Number(text)
}
