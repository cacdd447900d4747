import { checkArgument, is } from './arguments.ts'

const boundCheck = is.integer(1, 2 ** 32)

/** The only source of random numbers in StrataKV, so that tests can replace it. */
export interface Random {
  /** Uniform over [0, 2^32). */
  uint32(): number
}

/** A random number, uniform over [0, 1) with 32 bits of resolution. */
export function fraction(random: Random): number {
  checkArgument('random', random, is.random)
  return random.uint32() / 2 ** 32
}

/**
 * A random whole number, uniform over [0, bound). `bound` is a whole number in [1, 2^32]. The highest draws are rejected where keeping
 * them would make small results more frequent.
 */
export function below(random: Random, bound: number): number {
  checkArgument('random', random, is.random)
  checkArgument('bound', bound, boundCheck)
  const fair = 2 ** 32 - (2 ** 32 % bound)
  for (;;) {
    const drawn = random.uint32()
    if (drawn < fair) return drawn % bound
  }
}
