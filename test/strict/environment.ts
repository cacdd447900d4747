import { strictMode } from '@stratakv/fault-injection'
import { defaultModules, type StorageNodeOptions } from '@stratakv/server'

/** Set by `npm run test:all -- strict`, which runs the suites of `kv` and of backups in strict mode with this API version. */
export const strictApiVersion = ({ 1: 1, 2: 2 } as const)[process.env.STRATA_STRICT as '1' | '2'] as 1 | 2 | undefined
export const isStrict = strictApiVersion !== undefined

export function modulesUnderTest(): Pick<StorageNodeOptions, 'modules'> {
  return isStrict ? { modules: [...defaultModules(), strictMode()] } : {}
}
