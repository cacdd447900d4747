/** The text of each file of the browser application, by name. The build replaces this module: see bundle.mjs. */
export const builtPages: Readonly<Record<string, string>> = {}
