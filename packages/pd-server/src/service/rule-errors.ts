import { StrataError } from '@stratakv/core'
import type { InvalidPdConfigError, SchedulingError } from '@stratakv/pd-scheduler'
import type { PdRequestError } from '../pd-request-error.ts'
import { HttpError, isInvalidRequest } from './http-routes.ts'

/** PD's HTTP status and error code for each error. PD's messages start with the code, and tools match on it. */
const pdErrors: Readonly<Record<string, readonly [status: number, name: string]>> = {
  PD_INVALID_PLACEMENT_RULE: [400, '[PD:placement:ErrRuleContent]'],
  PD_INVALID_HEX_KEY: [400, '[PD:hex:ErrHexDecodingString]'],
  PD_INVALID_REGION_LABEL: [400, '[PD:region:ErrRegionRuleContent]'],
  PD_INVALID_PLACEMENT_CONFIG: [400, ''],
  PD_REGION_LABEL_NOT_FOUND: [404, '[PD:region:ErrRegionRuleNotFound]'],
  PD_RULE_COVERAGE: [500, '[PD:placement:ErrBuildRuleList]'],
  PD_CHECKER_NOT_FOUND: [500, '[PD:checker:ErrCheckerNotFound]'],
} satisfies Partial<Record<(SchedulingError | PdRequestError | InvalidPdConfigError)['code'], [number, string]>>

/** Handles a placement rule, region label or checker request, and converts its errors to PD's HTTP errors. */
export async function withRuleHttpErrors<T>(handle: () => T | Promise<T>): Promise<T> {
  try {
    return await handle()
  } catch (error) {
    if (!(error instanceof StrataError) || isInvalidRequest(error)) throw error
    const [status, prefix] = pdErrors[error.code] ?? [500, '']
    throw new HttpError(status, `${prefix}${error.message}`)
  }
}
