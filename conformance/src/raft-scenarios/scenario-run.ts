import { parseScenarioFile, runScenario, type ScenarioCommand } from '@stratakv/testkit/internal'
import { InteractionEnv } from './interaction-env.ts'
import { MembershipScenario } from './membership.ts'
import { runQuorumCommand } from './quorum.ts'

/** The result of running a scenario file. `line` is the line number of the command that failed. */
export type ScenarioOutcome =
  | { readonly passed: true; readonly commandCount: number }
  | {
      readonly passed: false
      readonly line: number
      readonly command: string
      readonly expected: string
      readonly actual: string
    }

/**
 * Runs the text of a scenario file. Its first command determines the kind of scenario: quorum, confchange or
 * interaction.
 */
export async function runScenarioText(text: string): Promise<ScenarioOutcome> {
  const commands = parseScenarioFile(text)
  const mismatch = await runScenario(commands, runnerFor(commands[0]))
  if (mismatch === undefined) return { passed: true, commandCount: commands.length }
  const { command, actual } = mismatch
  return { passed: false, line: command.line, command: command.name, expected: command.expected, actual }
}

function runnerFor(first: ScenarioCommand | undefined): (command: ScenarioCommand) => string {
  switch (first?.name) {
    case 'committed':
    case 'vote':
      return runQuorumCommand
    case 'simple':
    case 'enter-joint':
    case 'leave-joint': {
      const membership = new MembershipScenario()
      return (command) => membership.run(command)
    }
    default: {
      const interaction = new InteractionEnv()
      return (command) => interaction.run(command)
    }
  }
}
