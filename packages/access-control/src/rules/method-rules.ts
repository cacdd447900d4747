import { pdRules } from './pd-rules.ts'
import { memberOnly, type Rule } from './rule.ts'
import { storeRules } from './store-rules.ts'

export const methodRules: ReadonlyMap<string, Rule> = new Map([...storeRules, ...pdRules])

/** The rule of one of StrataKV's own gRPC methods. */
export function findMethodRule(path: string): Rule | undefined {
  return methodRules.get(path) ?? (path.startsWith('/stratakv.PdMember/') ? memberOnly : undefined)
}
