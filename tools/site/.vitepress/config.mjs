import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { defineConfig } from 'vitepress'
import { benchmarks } from '../charts.mjs'
import { checkLinks } from '../links.mjs'
import { publishLinkedFiles, repositoryMarkdown, slugify } from '../markdown.mjs'
import { base, files, isPage, packages, root, sidebars, siteDirectory, sitePath } from '../pages.mjs'
import { searchOptions } from '../search.mjs'

export default defineConfig({
  title: 'StrataKV',
  description: 'A transactional key-value store in TypeScript, from one process to a cluster.',
  base,
  srcDir: root,
  srcExclude: ['docs/site/**', '**/target/**', ...files.filter((file) => file.endsWith('.md') && !isPage(file))],
  rewrites: sitePath,
  outDir: siteDirectory,
  metaChunk: true,
  router: { prefetchLinks: false },
  head: [['link', { rel: 'icon', href: `${base}favicon.svg` }]],
  // `checkLinks` checks them instead, with their anchors.
  ignoreDeadLinks: true,
  markdown: {
    theme: { light: 'github-light-high-contrast', dark: 'github-dark-default' },
    anchor: { slugify },
    attrs: { disable: true },
    config: repositoryMarkdown,
  },
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  themeConfig: {
    logo: { src: '/favicon.svg', alt: '' },
    nav: [
      { text: 'Guides', link: '/guides/getting-started.html', activeMatch: '^/(guides|implement|examples)/' },
      { text: 'Concepts', link: '/architecture.html', activeMatch: '^/(concepts/|architecture|source-map)' },
      { text: 'Benchmarks', link: '/benchmarks/', activeMatch: '^/benchmarks/' },
      { text: 'Packages', link: '/packages/', activeMatch: '^/packages/' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
      {
        text: `v${packages.find(({ name }) => name === 'stratakv').version}`,
        link: '/packages/stratakv/changelog.html',
      },
    ],
    sidebar: sidebars(benchmarks),
    outline: [2, 3],
    search: { provider: 'local', options: searchOptions },
    footer: { message: 'Released under the Apache License 2.0.' },
  },
  buildEnd() {
    cpSync(join(root, 'docs', 'favicon.svg'), join(siteDirectory, 'favicon.svg'))
    publishLinkedFiles()
    const { failures } = checkLinks(siteDirectory, base)
    if (failures.length > 0) throw new Error(`the site has broken links:\n${failures.join('\n')}`)
  },
})
