import type { Random } from '@stratakv/core'
import type { Contender } from './rounds.ts'

/**
 * Number of inputs that a benchmark loop cycles through: enough that the JIT cannot hoist a result out of the loop, and
 * few enough to stay in the CPU cache.
 */
export const inputCount = 16

/**
 * Benchmarks implementations (contenders) against each other on inputs of `inputBytes` bytes. The first one is
 * StrataKV's.
 */
export type Compare = (name: string, inputBytes: number, contenders: readonly Contender[]) => void

export function contender<Input>(
  impl: string,
  inputs: readonly Input[],
  operation: (input: Input) => number,
): Contender {
  // Compile a separate loop for each contender. In V8, closures created from the same function share type feedback, so
  // with a shared loop only the first contender's operation would be inlined.
  const loop = new Function(
    'operation',
    'inputs',
    'count',
    `let sum = 0; for (let i = 0; i < count; i++) sum ^= operation(inputs[i & ${inputCount - 1}]); return sum`,
  ) as (operation: (input: Input) => number, inputs: readonly Input[], count: number) => number
  return { impl, run: (count) => loop(operation, inputs, count) }
}

export function randomInputs(length: number, random: Random): Uint8Array[] {
  return Array.from({ length: inputCount }, () => Uint8Array.from({ length }, () => random.uint32() & 0xff))
}
