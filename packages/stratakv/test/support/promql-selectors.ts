import { parser } from '@prometheus-io/lezer-promql'
import type { Sample } from '../../src/top/metrics-text.ts'

interface Matcher {
  readonly label: string
  readonly operator: string
  readonly value: string
}

interface Selector {
  readonly metric: string
  readonly matchers: readonly Matcher[]
}

/** Labels that Prometheus adds to everything it scrapes. */
const labelsOfPrometheus: ReadonlySet<string> = new Set(['instance', 'job'])

/**
 * Returns one message for each part of a query that matches no sample, or one message if the query cannot be parsed.
 */
export function unmatchedParts(query: string, samples: ReadonlyMap<string, readonly Sample[]>): string[] {
  const { selectors, labels, isInvalid } = partsOf(query)
  if (isInvalid) return [`invalid PromQL: ${query}`]
  const missing = selectors.flatMap(({ metric, matchers }) => {
    const found = samples.get(metric)
    if (found === undefined) return [`no metric ${metric}`]
    const isMatched = found.some((sample) => matchers.every((matcher) => matches(matcher, sample)))
    const selector = matchers.map(({ label, operator, value }) => `${label}${operator}"${value}"`).join(',')
    return isMatched ? [] : [`no ${metric}{${selector}}`]
  })
  const known = selectors.flatMap(({ metric }) =>
    (samples.get(metric) ?? []).flatMap((sample) => Object.keys(sample.labels)),
  )
  const unknown = labels.filter((label) => !labelsOfPrometheus.has(label) && !known.includes(label))
  return [...missing, ...unknown.map((label) => `no label ${label} in ${query}`)]
}

function matches({ label, operator, value }: Matcher, { labels }: Sample): boolean {
  // Without this, `type!="read"` would match a metric that has no such label.
  if (!(label in labels)) return labelsOfPrometheus.has(label)
  const own = labels[label]!
  const isEqual = operator.endsWith('~') ? new RegExp(`^(?:${value})$`).test(own) : own === value
  return operator.startsWith('!') ? !isEqual : isEqual
}

/** The selectors of a query, and the labels by which it groups or joins. */
function partsOf(query: string): { selectors: Selector[]; labels: string[]; isInvalid: boolean } {
  const selectors: { metric: string; matchers: Matcher[] }[] = []
  const labels: string[] = []
  let isInvalid = false
  parser.parse(query).iterate({
    enter({ name, type, from, to, node }) {
      const text = query.slice(from, to)
      const textOf = (child: string) => {
        const { from, to } = node.getChild(child)!
        return query.slice(from, to)
      }
      if (type.isError) isInvalid = true
      if (name === 'VectorSelector') selectors.push({ metric: textOf('Identifier'), matchers: [] })
      if (name === 'UnquotedLabelMatcher') {
        const value = JSON.parse(textOf('StringLiteral')) as string
        selectors.at(-1)!.matchers.push({ label: textOf('LabelName'), operator: textOf('MatchOp'), value })
      }
      if (name === 'LabelName' && node.parent?.name === 'GroupingLabels') labels.push(text)
    },
  })
  return { selectors, labels, isInvalid }
}
