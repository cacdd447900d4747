export function loadTuple(): typeof import('fdb-tuple')
