/**
 * Client compliance suites, which must pass over every transport and against every server. Each suite is a function
 * that a test file calls.
 *
 * @packageDocumentation
 */
export {
  type RawClientCasesOptions,
  type RawClientFeatures,
  type RawClientFixture,
  rawClientCases,
} from './raw-cases.ts'
export {
  type TxnClientCasesOptions,
  type TxnClientFixture,
  txnClientCases,
} from './txn-cases.ts'
