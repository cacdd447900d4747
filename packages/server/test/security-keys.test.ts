import { type Config, ConfigValueError, configSchema, PlacementDriverNode, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { readToml } from '../src/config/config-schema.ts'

const check = (toml: string) => configSchema().check(readToml('node.toml', toml))

it.each([
  ['[pd.security]\nca-path = "ca.pem"', 'did you mean security.ca-path?'],
  ['cert-path = "node.pem"', 'did you mean security.cert-path?'],
  ['security.cacert-path = "ca.pem"', 'did you mean security.ca-path?'],
  ['security.cert-alowed-cn = ["a"]', 'did you mean security.cert-allowed-cn?'],
  ['security.redact-info-log = "marker"', 'security.redact-info-log'],
  ['[security.encryption]\ndata-encryption-method = "aes256-ctr"', 'security.encryption.data-encryption-method'],
  ['[Security]\nca-path = "ca.pem"', 'Security.ca-path'],
  ['[[security]]\nca-path = "ca.pem"', 'not implemented'],
])('rejects a security setting that is not implemented: %j', (toml, message) => {
  expect(() => check(toml)).toThrow(ConfigValueError)
  expect(() => check(toml)).toThrow(message)
})

it('does not print the value, which may be a credential', () => {
  expect(() => check('security.encryption.master-key.secret-access-key = "hunter2"')).toThrow(/^(?!.*hunter2)/s)
})

it('only warns about a security setting that is switched off', () => {
  const toml = '[security]\ncacert-path = ""\nencryption.data-encryption-method = "plaintext"'
  expect(check(toml).unknownKeys).toHaveLength(2)
})

it('does not open an embedded node or PD with such a setting', async () => {
  const config = { 'storage.engine': 'memory', 'security.cacert-path': 'ca.pem' } as Partial<Config>
  await expect(StorageNode.open({ config })).rejects.toThrow('security.cacert-path')
  await expect(PlacementDriverNode.open({ config, directory: '/pd' })).rejects.toThrow('security.cacert-path')
})
