import { keyspaceRange } from '@stratakv/api-v2'
import { type PdHttpClient, PdHttpStatusError } from '@stratakv/client/pd-http'
import { checkArgument, is, toHex } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

/** The ID that PD gives to a keyspace's region label rule. */
const ruleId = 'keyspaces/0'

/**
 * Makes PD split regions at the boundaries of keyspace `DEFAULT`, as it does for any keyspace. Otherwise PD would merge
 * the regions that hold the migrated keys with regions outside the keyspace, and API V2 clients could not decode the
 * boundaries of the merged regions. If `isEnforced` is false, removes the rule.
 */
export async function enforceKeyspaceBoundaries(pd: PdHttpClient, isEnforced: boolean): Promise<void> {
  checkArgument('pd', pd, is.implementing('PdHttpClient', 'change'))
  checkArgument('isEnforced', isEnforced, is.boolean)
  if (!isEnforced) {
    await pd.change('DELETE', `/config/region-label/rule/${encodeURIComponent(ruleId)}`).catch((error) => {
      // The rule has already been deleted.
      if (!(error instanceof PdHttpStatusError)) throw error
    })
    return
  }
  const data = (['raw', 'txn'] as const).map((mode) => {
    const { start, end } = keyspaceRange(mode, 0)
    return { start_key: toHex(encodeBytes(start)), end_key: toHex(encodeBytes(end)) }
  })
  const labels = [{ key: 'id', value: '0' }]
  await pd.change('POST', '/config/region-label/rule', { id: ruleId, index: 0, labels, rule_type: 'key-range', data })
}
