// Draws the README's chart from results of `bench features --json`:
//   node bench/dist/features/draw-chart.js bench/results/features.jsonl > docs/features.svg
import { readFileSync } from 'node:fs'
import { drawChart } from './chart.ts'

process.stdout.write(drawChart(readFileSync(process.argv[2]!, 'utf8')))
