/**
 * The version of this package. It is hard-coded because package.json is not available in a bundled build. `npm run
 * version-packages` updates it.
 */
export const productVersion: string = '0.3.0'
