// For StrataKV's other packages. This is not a public API.
export { parseFileName } from './format/file-name.ts'
export { checkLogFormat } from './format-check.ts'
export { parseRepairRule } from './tools/repair-rule.ts'
