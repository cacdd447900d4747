import { FaultRuleError } from './errors.ts'
import { checkFaultRule, type FaultRule, isDelayFault, isDiskRule } from './fault-rule.ts'

const expectedSyntax =
  'a string such as "KvPrewrite: ServerIsBusy 10%", "Raw*: delay 50..200ms times 3" or "disk write: EIO after 5"'

/**
 * Parses a rule of the form `TARGET: FAULT [OPTIONS]`.
 *
 * - TARGET is a method, a pattern, `disk read` or `disk write`.
 * - FAULT is a name from {@link FaultRule}. `delay` and `burn` are followed by a duration: `200ms` or `50..200ms`.
 * - OPTIONS are any of `10%`, `after 5`, `times 3` and `region 2`.
 *
 * @throws FaultRuleError
 */
export function parseFaultRule(text: string): FaultRule {
  const [, target, rest] = /^\s*([^:]+?)\s*:\s*(.*?)\s*$/s.exec(text) ?? []
  if (target === undefined || rest === undefined) throw new FaultRuleError('rule', text, expectedSyntax)
  const [fault, ...words] = rest.split(/\s+/)
  const rule: Record<string, unknown> = { fault }
  const [, on] = /^disk\s+(\S+)$/.exec(target) ?? []
  if (on !== undefined) rule.on = on
  else if (target !== '*') rule.method = target
  if (isDelayFault(fault)) rule.delayMs = parseDelay(words.shift() ?? '')
  while (words.length > 0) {
    const word = words.shift()!
    if (/^[\d.]+%$/.test(word)) rule.probability = roundPercentage(Number(word.slice(0, -1)) / 100)
    else if (word === 'after' || word === 'times' || word === 'region') rule[word] = parseInteger(word, words.shift())
    else throw new FaultRuleError('rule', text, expectedSyntax)
  }
  return checkFaultRule(rule)
}

/** Formats a rule in the syntax of {@link parseFaultRule}. */
export function formatFaultRule(rule: FaultRule): string {
  const { fault, probability, after, times } = rule
  const words = [isDiskRule(rule) ? `disk ${rule.on}:` : `${rule.method ?? '*'}:`, fault]
  if ('delayMs' in rule) {
    const { delayMs } = rule
    words.push(typeof delayMs === 'number' ? `${delayMs}ms` : `${delayMs[0]}..${delayMs[1]}ms`)
  }
  if (probability !== undefined) words.push(`${roundPercentage(probability * 100)}%`)
  if (after !== undefined) words.push(`after ${after}`)
  if (times !== undefined) words.push(`times ${times}`)
  if (!isDiskRule(rule) && rule.region !== undefined) words.push(`region ${rule.region}`)
  return words.join(' ')
}

/**
 * Removes floating-point error from a percentage conversion. For example, 0.07 * 100 evaluates to 7.000000000000001.
 */
function roundPercentage(value: number): number {
  return Number(value.toPrecision(12))
}

function parseDelay(word: string): number | [number, number] {
  const [, from, to] = /^(\d+(?:\.\d+)?)(?:\.\.(\d+(?:\.\d+)?))?ms$/.exec(word) ?? []
  if (from === undefined) throw new FaultRuleError('delayMs', word, 'a duration such as 200ms, or 50..200ms')
  return to === undefined ? Number(from) : [Number(from), Number(to)]
}

function parseInteger(field: string, word: string | undefined): number {
  if (word === undefined || !/^\d+$/.test(word)) throw new FaultRuleError(field, word, 'an integer')
  return Number(word)
}
