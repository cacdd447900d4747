/**
 * Client compliance suites, which must pass over every transport and against every server. A test file runs each with
 * one call.
 *
 * @packageDocumentation
 */
export {
  type RawClientCasesOptions,
  type RawClientFixture,
  type RawClientSupports,
  rawClientCases,
} from './raw-cases.ts'
export {
  type TxnClientCasesOptions,
  type TxnClientFixture,
  txnClientCases,
} from './txn-cases.ts'
