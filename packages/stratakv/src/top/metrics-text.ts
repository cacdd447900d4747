/** One value of a metric. */
export interface Sample {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

const samplePattern = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/
const labelPattern = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g
const escapes: Readonly<Record<string, string>> = { '\\n': '\n', '\\"': '"', '\\\\': '\\' }

/** Parses the Prometheus text format, ignoring lines that are not samples. */
export function parseMetrics(text: string): Sample[] {
  return text.split('\n').flatMap((line) => {
    const [, name, labels = '', value] = samplePattern.exec(line) ?? []
    if (name === undefined) return []
    return { name, labels: parseLabels(labels), value: parseValue(value!) }
  })
}

function parseLabels(text: string): Record<string, string> {
  const pairs = [...text.matchAll(labelPattern)]
  return Object.fromEntries(
    pairs.map(([, name, value]) => [name!, value!.replace(/\\[n"\\]/g, (escaped) => escapes[escaped]!)]),
  )
}

function parseValue(text: string): number {
  if (/^[+-]?inf$/i.test(text)) return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  return Number(text)
}
