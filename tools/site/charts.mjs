// Draws bar charts from the JSON lines in bench/results. They are HTML, so that they fit any width and color scheme.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { base, files, root } from './pages.mjs'

/** The runs in a results file, newest first. Each begins with a header, and later runs are appended. */
function readRuns(file) {
  const found = []
  for (const line of readFileSync(join(root, file), 'utf8').trim().split('\n').map(JSON.parse)) {
    if (line.case === undefined)
      found.unshift({ ...line, file, number: found.length + 1, measurements: [], ratios: [] })
    else if (typeof line.value === 'number') found[0].measurements.push(line)
    else found[0].ratios.push(line)
  }
  return found
}

const runs = files.filter((file) => /^bench\/results\/.*\.jsonl$/.test(file)).flatMap(readRuns)

export const benchmarks = [...new Set(runs.map(({ bench }) => bench))].sort()

/** The Markdown of a benchmark's page: all measurements of its results file. */
export function resultsPage(bench) {
  const sections = runs
    .filter((run) => run.bench === bench)
    .flatMap(({ number, date, inputs }) => [
      `## Run ${number}, ${date}`,
      `Inputs: ${Object.entries(inputs)
        .map(([key, value]) => `\`${key}\` ${[value].flat().join(', ')}`)
        .join('; ')}.`,
      `\`\`\`chart\nresults: ${bench}\nrun: ${number}\n\`\`\``,
    ])
  const introduction = 'Every recorded measurement. See the [methods](../../bench/README.md#methods).'
  return [`# Benchmark: ${bench}`, introduction, ...sections].join('\n\n')
}

const escapeHtml = (text) => String(text).replace(/[&<>"{]/g, (character) => `&#${character.charCodeAt(0)};`)
const format = (value) => value.toLocaleString('en-US', { maximumSignificantDigits: 4 })

/** One group of bars per case. Returns nothing if the run lacks a case, or a series in all of the cases. */
function groupsOf({ measurements, ratios }, { cases, series }) {
  const groups = [...(cases ?? new Map(measurements.map((each) => [each.case, each.case])))].map(([name, label]) => {
    const exact = measurements.filter((each) => each.case === name)
    const find = (impl) => exact.find((each) => each.impl === impl)
    const bars = series
      ? [...series].flatMap(([impl, label]) => (find(impl) ? { ...find(impl), label } : []))
      : exact.map((each) => ({ ...each, label: each.impl }))
    return { label, bars, effect: ratios.find((each) => each.case === name && 'measurable' in each) }
  })
  const impls = groups.flatMap(({ bars }) => bars.map(({ impl }) => impl))
  const isComplete =
    groups.every(({ bars }) => bars.length > 0) && [...(series?.keys() ?? [])].every((impl) => impls.includes(impl))
  return isComplete ? groups : undefined
}

/** Describes a ratio that has a confidence interval. */
function describeEffect({ ratio, low, high, measurable }) {
  const numbers = `${ratio.toFixed(2)}× (${low.toFixed(2)} to ${high.toFixed(2)})`
  return measurable ? numbers : `no measurable difference, ${numbers}`
}

const largestOf = (bars) => Math.max(...bars.map(({ value }) => Math.abs(value)))

function drawGroup({ label, bars, effect }, series, largest = largestOf(bars)) {
  const isOurs = (bar) => (series ? bar.impl === [...series.keys()][0] : bar === bars[0])
  const [ours, ...others] = bars
  const isWorse =
    series &&
    isOurs(ours) &&
    effect?.measurable !== false &&
    others.some(({ value }) => (ours.better === 'higher' ? value > ours.value : value < ours.value))
  const rows = bars.map((bar) => {
    const width = largest === 0 ? 0 : (100 * Math.max(0, bar.value)) / largest
    const kind = isOurs(bar) ? (isWorse ? 'ours worse' : 'ours') : 'baseline'
    return `<div class="row ${kind}"><span>${escapeHtml(bar.label)}</span><span class="track"><i style="width:${width.toFixed(1)}%"></i></span><span class="value">${format(bar.value)}</span></div>`
  })
  return `<div class="case"><div class="name"><strong>${escapeHtml(label)}</strong> <small>${escapeHtml(ours.unit)}, ${ours.better} is better${effect ? `: ${describeEffect(effect)}` : ''}</small></div>${rows.join('')}</div>`
}

/**
 * Draws the newest run that has the requested measurements, and throws if there is none.
 *
 * @param {object} chart
 * @param {string} chart.results the name of the benchmark
 * @param {Map<string, string>} [chart.cases] labels by case. Default: all cases.
 * @param {Map<string, string>} [chart.series] labels by implementation, ours first. Default: all implementations.
 * @param {boolean} [chart.hasOneScale] draws all cases to the same scale
 * @param {number} [chart.run] considers only the run at this position in the file, counted from 1
 * @param {(file: string) => string} linkToFile publishes a file of the repository, and returns its path on the site
 */
export function drawChart({ results, cases, series, hasOneScale, run: number, ...unknown }, linkToFile) {
  if (Object.keys(unknown).length > 0) throw new Error(`unknown chart fields: ${Object.keys(unknown)}`)
  const candidates = runs.filter((run) => run.bench === results && (number === undefined || run.number === number))
  for (const run of candidates) {
    const groups = groupsOf(run, { cases, series })
    if (groups === undefined) continue
    const largest = hasOneScale ? largestOf(groups.flatMap(({ bars }) => bars)) : undefined
    const body = groups.map((group) => drawGroup(group, series, largest)).join('')
    const caption = [
      `<code>npm run bench -- ${run.bench}</code> on ${run.date}, commit ${run.commit}: ${escapeHtml(run.cpu)}, ${run.cpuCount} cores, Node ${run.node}.`,
      groups.length > 1 && !hasOneScale ? 'Each group has its own scale.' : '',
      body.includes('ours worse') ? 'Orange: a baseline is better.' : '',
      cases ? `<a href="${base}benchmarks/${run.bench}.html">All results</a> ·` : '',
      `<a href="${base}${linkToFile(run.file).slice(1)}">Raw data</a>`,
    ]
    return `<figure class="chart" v-pre>${body}<figcaption>${caption.join(' ')}</figcaption></figure>\n`
  }
  throw new Error(`no run in bench/results/${results}.jsonl has the cases and series of this chart`)
}
