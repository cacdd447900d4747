export function loadToml(): typeof import('smol-toml')
export function loadLevenshtein(): typeof import('fastest-levenshtein')
