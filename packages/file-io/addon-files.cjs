// Names the binaries of fs-native-extensions for the file tracers of Next.js and Nitro, which cannot follow its loader. It never runs.
exports.load = () => {
  try {
    const { dirname, join } = require('node:path')
    const directory = dirname(require.resolve('fs-native-extensions'))
    return require(join(directory, 'prebuilds', `${process.platform}-${process.arch}`, 'fs-native-extensions.node'))
  } catch {}
}
