import { StrataError } from '@stratakv/core'
import {
  CheckerNotFoundError,
  InvalidHexKeyError,
  InvalidPdConfigError,
  InvalidPlacementRuleError,
  InvalidRegionLabelError,
  RuleCoverageError,
} from '@stratakv/pd-scheduler'
import { RegionLabelNotFoundError } from '../errors.ts'
import { HttpError, isInvalidRequest } from './http-routes.ts'

/** PD's HTTP status and error code for each error. PD's messages start with the code, and tools match on it. */
const pdErrors: ReadonlyMap<unknown, readonly [status: number, name: string]> = new Map<unknown, [number, string]>([
  [InvalidPlacementRuleError, [400, '[PD:placement:ErrRuleContent]']],
  [InvalidHexKeyError, [400, '[PD:hex:ErrHexDecodingString]']],
  [InvalidRegionLabelError, [400, '[PD:region:ErrRegionRuleContent]']],
  [InvalidPdConfigError, [400, '']],
  [RegionLabelNotFoundError, [404, '[PD:region:ErrRegionRuleNotFound]']],
  [RuleCoverageError, [500, '[PD:placement:ErrBuildRuleList]']],
  [CheckerNotFoundError, [500, '[PD:checker:ErrCheckerNotFound]']],
])

/** Handles a placement rule, region label or checker request, and converts its errors to PD's HTTP errors. */
export async function withRuleHttpErrors<T>(handle: () => T | Promise<T>): Promise<T> {
  try {
    return await handle()
  } catch (error) {
    if (!(error instanceof StrataError) || isInvalidRequest(error)) throw error
    const [status, prefix] = pdErrors.get(error.constructor) ?? [500, '']
    throw new HttpError(status, `${prefix}${error.message}`)
  }
}
