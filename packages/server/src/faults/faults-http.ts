import { type HttpAnswer, type HttpHandler, jsonAnswer } from '@stratakv/core'
import { FaultRuleError } from './errors.ts'
import type { FaultRule } from './fault-rule.ts'
import type { Faults, FrozenPart } from './node-faults.ts'

/**
 * Controls faults over HTTP:
 *
 * - `GET /faults` shows the seed, the frozen parts, and the rules with the number of times that each fired.
 * - `POST /faults` adds a rule, given as a JSON object or a JSON string, or an array of rules. If one is invalid, none
 *   is added.
 * - `DELETE /faults/ID` removes a rule. `DELETE /faults` removes all and thaws the node.
 * - `POST /faults/freeze` and `POST /faults/thaw` freeze and thaw the node, or one part of it with `?part=store` or
 *   `?part=pd`.
 */
export function faultsHttp(faults: Faults): HttpHandler {
  return ({ method, path, query, body }) => {
    const [, root, name, ...more] = path.split('/')
    if (root !== 'faults' || more.length > 0) return undefined
    if (name === undefined) return answerRules(faults, method, body)
    if (name === 'freeze' || name === 'thaw') {
      if (method !== 'POST') return refusal(405, 'method', method, 'POST')
      const part = query.get('part') ?? 'node'
      if (!isPart(part)) return refusal(400, 'part', part, '"store", "pd" or "node"')
      faults[name](part)
      return jsonAnswer(200, state(faults))
    }
    if (method !== 'DELETE') return refusal(405, 'method', method, 'DELETE')
    if (!/^\d+$/.test(name) || !faults.remove(Number(name)))
      return refusal(404, 'id', name, 'the id of a rule at /faults')
    return jsonAnswer(200, state(faults))
  }
}

function answerRules(faults: Faults, method: string, body: string): HttpAnswer {
  switch (method) {
    case 'GET':
    case 'HEAD':
      return jsonAnswer(200, state(faults))
    case 'POST':
      return addRules(faults, body)
    case 'DELETE':
      faults.clear()
      return jsonAnswer(200, state(faults))
    default:
      return refusal(405, 'method', method, 'GET, POST or DELETE')
  }
}

function addRules(faults: Faults, body: string): HttpAnswer {
  let given: unknown
  try {
    given = JSON.parse(body)
  } catch {
    return refusal(400, 'rule', body, 'JSON')
  }
  try {
    return jsonAnswer(200, { rules: faults.addAll((Array.isArray(given) ? given : [given]) as readonly FaultRule[]) })
  } catch (error) {
    if (!(error instanceof FaultRuleError)) throw error
    return jsonAnswer(400, {
      error: { code: error.code, message: error.message, field: error.field, takes: error.takes },
    })
  }
}

function state(faults: Faults) {
  return { seed: faults.seed, frozen: faults.frozen, rules: faults.list() }
}

function isPart(part: string): part is FrozenPart {
  return part === 'store' || part === 'pd' || part === 'node'
}

function refusal(status: number, field: string, got: string, takes: string): HttpAnswer {
  return jsonAnswer(status, {
    error: { message: `invalid ${field} ${JSON.stringify(got)}: expected ${takes}`, field, takes },
  })
}
