import { expect, it } from 'vitest'
import { toSecurityOptions } from '../src/security-flags.ts'

it('uses TLS only if a certificate flag is given', () => {
  const paths = { caPath: 'ca.pem', certPath: 'operator.pem', keyPath: 'operator.key' }
  expect(toSecurityOptions(paths)).toEqual(paths)
  expect(toSecurityOptions({})).toBeUndefined()
})
