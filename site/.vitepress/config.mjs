import { execFileSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { anchorOf, contents, linkFault, PAGES, ROOT } from '../../scripts/lib/manual.mjs';
import { writeHtmlRedirects } from '../../scripts/lib/redirects.mjs';

/** A forge shows README.md for a directory, and a web server index.html. */
const placeOf = (page) => page.replace(/(?<=^|\/)README\.md/, 'index.md');
const pages = new Set(globSync(PAGES, { cwd: ROOT }));
const sidebar = contents().map(({ title, entries }, index) => ({
  text: title,
  collapsed: index > 0,
  items: entries.map(({ text, page }) => ({ text, link: `/${placeOf(page)}` })),
}));

/** A dead link or anchor ends the build. A link to a source file becomes plain text, since the site has only pages. */
function links(markdown) {
  markdown.core.ruler.push('links', ({ tokens, env }) => {
    const page = [...pages].find((one) => [one, placeOf(one)].includes(env.relativePath));
    if (page === undefined) return;
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of inline.entries()) {
      const href = token.type === 'link_open' ? token.attrGet('href') : null;
      if (href === null || /^\w+:/.test(href)) continue;
      const fault = linkFault(page, href);
      if (fault !== null) throw new Error(fault);
      const [file] = href.split('#');
      if (file === '' || pages.has(join(page, '..', file))) token.attrSet('href', placeOf(href));
      else {
        const close = inline.slice(index).find(({ type }) => type === 'link_close');
        for (const end of [token, close]) Object.assign(end, { type: 'text', content: '' });
        if (file.endsWith('.md')) close.content = ` (${join(page, '..', file)} in the repository)`;
      }
    }
  });
  // Vue would read {{…}} in inline code as a template.
  const inlineCode = markdown.renderer.rules.code_inline;
  markdown.renderer.rules.code_inline = (...given) => inlineCode(...given).replace('<code', '<code v-pre');
}

/** A forge hides the comments that enclose a benchmark's tables. Without HTML, the site would show them as text. */
function hideBenchmarkMarks(markdown) {
  markdown.core.ruler.before('block', 'marks', (state) => {
    state.src = state.src.replaceAll(/^<!-- \/?bench [\w-]+ -->$/gm, '');
  });
}

/** The browser gets these functions as text, so they may use nothing from outside. */
const miniSearch = {
  // `hold_ms` and `source-shallow` are found whole, and by their parts.
  options: {
    tokenize: (text) =>
      (text.match(/\w+(?:-\w+)*/g) ?? []).flatMap((word) => [...new Set([word, ...word.split(/[-_]/)])]),
  },
  searchOptions: {
    tokenize: (text) => text.match(/\w+(?:-\w+)*/g) ?? [],
    combineWith: 'AND',
    fuzzy: (word) => (/[-_]/.test(word) ? 0 : 0.2),
    // The page that explains comes before those that list.
    boostDocument: (id) => (/reference|contributing|CHANGELOG|ARCHITECTURE/.test(id) ? 0.4 : 1),
  },
};

/** The release workflow sets these: the path below which the site is served, and the page of the release. */
const { IDUNN_SITE_BASE = '/', IDUNN_SITE_DOWNLOAD } = process.env;

export default {
  base: IDUNN_SITE_BASE,
  title: 'Idunn',
  description: 'Deploys apps that keep data to your own servers',
  srcDir: '..',
  srcExclude: ['*/**/node_modules/**', '{.*,bench,examples,packages,proofs,scripts,site,tests}/**'],
  outDir: 'dist',
  rewrites: placeOf,
  buildEnd({ outDir }) {
    writeHtmlRedirects(join(outDir, 'docs'));
    const words = ['--conditions=source', join(ROOT, 'scripts/openapi.ts')];
    writeFileSync(join(outDir, 'openapi.json'), execFileSync(process.execPath, words, { maxBuffer: 2 ** 26 }));
  },
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // Pages are plain Markdown, as a forge reads them: <NAME> and {port} are text.
  markdown: {
    html: false,
    attrs: false,
    anchor: { slugify: anchorOf },
    languageAlias: { haproxy: 'ini', nft: 'ini' },
    config: (markdown) => markdown.use(hideBenchmarkMarks).use(links),
  },
  vite: {
    // The pages lie above site/node_modules.
    resolve: {
      alias: [{ find: /^vue(\/server-renderer)?$/, replacement: `${join(ROOT, 'site/node_modules/vue')}$1` }],
    },
    publicDir: false,
    server: { host: '127.0.0.1' },
    build: { chunkSizeWarningLimit: 2_000 },
  },
  themeConfig: {
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
    nav: [
      ...(IDUNN_SITE_DOWNLOAD ? [{ text: 'Download', link: IDUNN_SITE_DOWNLOAD }] : []),
      { text: 'Tutorial', link: '/docs/tutorial/first-service' },
      { text: 'Contents', link: '/docs/' },
      { text: 'A second machine', link: '/docs/guides/second-machine' },
      { text: 'Troubleshooting', link: '/docs/guides/troubleshooting' },
      { text: 'Commands', link: '/docs/reference/commands' },
      { text: 'Errors', link: '/docs/reference/errors' },
    ],
    outline: [2, 3],
    sidebar,
  },
};
