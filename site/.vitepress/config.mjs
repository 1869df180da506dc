import { globSync } from 'node:fs';
import { join } from 'node:path';
import { anchorOf, contents, linkFault, PAGES, ROOT } from '../../scripts/lib/manual.mjs';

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
      }
    }
  });
  // Vue would read {{…}} in inline code as a template.
  const inlineCode = markdown.renderer.rules.code_inline;
  markdown.renderer.rules.code_inline = (...given) => inlineCode(...given).replace('<code', '<code v-pre');
}

export default {
  title: 'Idunn',
  description: 'A deployment authority for services that keep state',
  srcDir: '..',
  srcExclude: ['*/**/node_modules/**', '{.*,bench,examples,packages,proofs,scripts,site,tests}/**'],
  outDir: 'dist',
  rewrites: placeOf,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // Pages are plain Markdown, as a forge reads them: <NAME> and {port} are text.
  markdown: {
    html: false,
    attrs: false,
    anchor: { slugify: anchorOf },
    languageAlias: { haproxy: 'ini', nft: 'ini' },
    config: links,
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
    search: { provider: 'local', options: { detailedView: true } },
    nav: [
      { text: 'Contents', link: '/docs/' },
      { text: 'Terms', link: '/docs/#terms' },
      { text: 'Commands', link: '/docs/reference/commands' },
      { text: 'Errors', link: '/docs/errors' },
    ],
    outline: [2, 3],
    sidebar,
  },
};
