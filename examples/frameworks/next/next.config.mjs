export default {
  output: 'standalone',
  // Like any package with a native addon, the embedded node must not be bundled.
  serverExternalPackages: ['@stratakv/server'],
}
