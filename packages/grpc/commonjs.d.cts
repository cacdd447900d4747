export function loadTrieRouter(): typeof import('hono/router/trie-router')
