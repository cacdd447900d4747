/** One value of a metric. */
export interface Sample {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

const sampleLine = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/
const labelPair = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g
const escapes: Readonly<Record<string, string>> = { '\\n': '\n', '\\"': '"', '\\\\': '\\' }

/** Parses the Prometheus text format, ignoring lines that are not samples. */
export function readMetrics(text: string): Sample[] {
  return text.split('\n').flatMap((line) => {
    const [, name, labels = '', value] = sampleLine.exec(line) ?? []
    if (name === undefined) return []
    return { name, labels: readLabels(labels), value: numberOf(value!) }
  })
}

function readLabels(text: string): Record<string, string> {
  const pairs = [...text.matchAll(labelPair)]
  return Object.fromEntries(
    pairs.map(([, name, value]) => [name!, value!.replace(/\\[n"\\]/g, (escaped) => escapes[escaped]!)]),
  )
}

function numberOf(text: string): number {
  if (/^[+-]?inf$/i.test(text)) return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  return Number(text)
}
