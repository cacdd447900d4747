// VitePress makes one page of `[name].md` for each benchmark in bench/results.
import { benchmarks, resultsPage } from '../../tools/site/charts.mjs'

export default { paths: () => benchmarks.map((name) => ({ params: { name }, content: resultsPage(name) })) }
