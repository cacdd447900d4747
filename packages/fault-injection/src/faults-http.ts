import { type HttpResponse, type HttpRoute, jsonResponse } from '@stratakv/core'
import { FaultRuleError } from './errors.ts'
import type { FaultRule } from './fault-rule.ts'
import type { Faults, FreezeTarget } from './node-faults.ts'

/**
 * Controls faults over HTTP:
 *
 * - `GET /faults` shows the seed, the frozen components, and the rules with the number of times that each fired.
 * - `POST /faults` adds a rule, given as a JSON object or a JSON string, or an array of rules. If any rule is invalid,
 *   none is added.
 * - `DELETE /faults/ID` removes a rule. `DELETE /faults` removes all rules and thaws the node.
 * - `POST /faults/freeze` and `POST /faults/thaw` freeze (pause) and thaw (resume) the node, or one component with
 *   `?part=store` or `?part=pd`.
 */
export function faultRoutes(faults: Faults): HttpRoute[] {
  const report = () => jsonResponse(200, { seed: faults.seed, frozen: faults.frozen, rules: faults.list() })
  return [
    { method: 'GET', path: '/faults', handle: report },
    { method: 'POST', path: '/faults', handle: ({ body }) => addRules(faults, body) },
    {
      method: 'DELETE',
      path: '/faults',
      handle() {
        faults.clear()
        return report()
      },
    },
    {
      method: 'DELETE',
      path: '/faults/:id{[0-9]+}',
      handle: ({ params: { id } }) =>
        faults.remove(Number(id)) ? report() : errorResponse(404, 'id', id!, 'the id of a rule at /faults'),
    },
    ...(['freeze', 'thaw'] as const).map(
      (action): HttpRoute => ({
        method: 'POST',
        path: `/faults/${action}`,
        handle({ query }) {
          const part = query.get('part') ?? 'node'
          if (!isFreezeTarget(part)) return errorResponse(400, 'part', part, '"store", "pd" or "node"')
          faults[action](part)
          return report()
        },
      }),
    ),
  ]
}

function addRules(faults: Faults, body: string): HttpResponse {
  let input: unknown
  try {
    input = JSON.parse(body)
  } catch {
    return errorResponse(400, 'rule', body, 'JSON')
  }
  try {
    return jsonResponse(200, { rules: faults.addAll((Array.isArray(input) ? input : [input]) as readonly FaultRule[]) })
  } catch (error) {
    if (!(error instanceof FaultRuleError)) throw error
    return jsonResponse(400, {
      error: { code: error.code, message: error.message, field: error.field, expected: error.expected },
    })
  }
}

function isFreezeTarget(part: string): part is FreezeTarget {
  return part === 'store' || part === 'pd' || part === 'node'
}

function errorResponse(status: number, field: string, got: string, expected: string): HttpResponse {
  return jsonResponse(status, {
    error: { message: `invalid ${field} ${JSON.stringify(got)}: expected ${expected}`, field, expected },
  })
}
