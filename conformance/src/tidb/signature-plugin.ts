/** A plugin for `stratakv server --plugin`. It appends each new function signature to the file named by `REACHED_SIGNATURES`. */
import { appendFileSync } from 'node:fs'
import { DAGRequest, Expr } from '@stratakv/proto/tipb'
import { defineModule } from '@stratakv/server'

const [dagRequestType, functionCall] = [103, 10_000]
const reached = new Set<number>()

function visit(root: Expr): void {
  for (const pending = [root]; pending.length > 0;) {
    const { tp, sig, children } = pending.pop()!
    if (tp === functionCall && !reached.has(sig)) appendFileSync(process.env.REACHED_SIGNATURES!, `${sig}\n`)
    if (tp === functionCall) reached.add(sig)
    for (const child of children) pending.push(Expr.decode(child))
  }
}

const counter = defineModule({
  name: 'signature-counter',
  setup({ intercept }) {
    intercept({
      coprocessor: (next) => (request, call) => {
        const executors = request.tp === dagRequestType ? DAGRequest.decode(request.data).executors : []
        for (const { selection, projection, aggregation, topN } of executors) {
          const sortKeys = topN?.orderBy.map(({ expr }) => expr!)
          const lists = [selection?.conditions, projection?.exprs, aggregation?.aggFunc, aggregation?.groupBy, sortKeys]
          for (const expr of lists.flatMap((list) => list ?? [])) visit(expr)
        }
        return next(request, call)
      },
    })
  },
})

export default { modules: [counter] }
