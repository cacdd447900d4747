// Loads dependencies on first use, synchronously and in a way that bundlers can follow. Most embedded nodes need neither.
exports.loadToml = () => require('smol-toml')
exports.loadLevenshtein = () => require('fastest-levenshtein')
