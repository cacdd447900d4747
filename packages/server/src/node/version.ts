/**
 * The version of this package. It is hard-coded because package.json is not available in a bundled build. A test checks
 * that it matches package.json.
 */
export const productVersion = '0.0.0'
