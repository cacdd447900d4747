import { type HttpHandler, type HttpResponse, jsonResponse } from '@stratakv/core'
import { FaultRuleError } from './errors.ts'
import type { FaultRule } from './fault-rule.ts'
import type { Faults, FrozenPart } from './node-faults.ts'

/**
 * Controls faults over HTTP:
 *
 * - `GET /faults` shows the seed, the frozen components, and the rules with the number of times that each fired.
 * - `POST /faults` adds a rule, given as a JSON object or a JSON string, or an array of rules. If any rule is invalid,
 *   none is added.
 * - `DELETE /faults/ID` removes a rule. `DELETE /faults` removes all rules and thaws the node.
 * - `POST /faults/freeze` and `POST /faults/thaw` freeze and thaw the node, or one component with `?part=store` or
 *   `?part=pd`.
 */
export function createFaultsHandler(faults: Faults): HttpHandler {
  return ({ method, path, query, body }) => {
    const [, root, name, ...extraSegments] = path.split('/')
    if (root !== 'faults' || extraSegments.length > 0) return undefined
    if (name === undefined) return handleRules(faults, method, body)
    if (name === 'freeze' || name === 'thaw') {
      if (method !== 'POST') return errorResponse(405, 'method', method, 'POST')
      const part = query.get('part') ?? 'node'
      if (!isPart(part)) return errorResponse(400, 'part', part, '"store", "pd" or "node"')
      faults[name](part)
      return jsonResponse(200, faultsReport(faults))
    }
    if (method !== 'DELETE') return errorResponse(405, 'method', method, 'DELETE')
    if (!/^\d+$/.test(name) || !faults.remove(Number(name)))
      return errorResponse(404, 'id', name, 'the id of a rule at /faults')
    return jsonResponse(200, faultsReport(faults))
  }
}

function handleRules(faults: Faults, method: string, body: string): HttpResponse {
  switch (method) {
    case 'GET':
    case 'HEAD':
      return jsonResponse(200, faultsReport(faults))
    case 'POST':
      return addRules(faults, body)
    case 'DELETE':
      faults.clear()
      return jsonResponse(200, faultsReport(faults))
    default:
      return errorResponse(405, 'method', method, 'GET, POST or DELETE')
  }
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

function faultsReport(faults: Faults) {
  return { seed: faults.seed, frozen: faults.frozen, rules: faults.list() }
}

function isPart(part: string): part is FrozenPart {
  return part === 'store' || part === 'pd' || part === 'node'
}

function errorResponse(status: number, field: string, got: string, expected: string): HttpResponse {
  return jsonResponse(status, {
    error: { message: `invalid ${field} ${JSON.stringify(got)}: expected ${expected}`, field, expected },
  })
}
