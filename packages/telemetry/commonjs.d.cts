export function loadPino(): typeof import('pino')
export function loadPromClient(): typeof import('prom-client')
