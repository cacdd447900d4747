// Loads the router on first use, synchronously and in a way that bundlers can follow. A node without ports does not need it.
exports.loadTrieRouter = () => require('hono/router/trie-router')
