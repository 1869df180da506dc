import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Wishes } from './model.ts';
import { proposeAny } from './propose.ts';

type Files = Readonly<Record<string, string>>;

/** The kind; of a site also its directory, its fallback, its build command and what is doubted. */
function proposed(files: Files, wishes: Partial<Wishes> = {}): string {
  const texts = Object.entries(files).map(([path, text]) => ({ path, text }));
  const place = { repository: '/srv/app', prefix: '', commit: '0'.repeat(40), ref: 'refs/heads/main', remote: null };
  const answer = proposeAny(
    { ...place, tracked: Object.keys(files), untracked: [], texts, programs: {}, network: [], controlGroups: true },
    { target: null, health: null, tcp: false, stores: [], embedded: false, start: [], ...wishes },
  );
  if (!answer.ok) return answer.refusal.reason;
  if (answer.value.kind !== 'static') return `service ${answer.value.service.path}`;
  const { artifacts, fallback, steps, doubts } = answer.value;
  const said = [artifacts[0]?.path, fallback, steps.at(-1)?.argv.join(' '), ...doubts.map(({ what }) => what)];
  return said.filter(Boolean).join(' | ');
}

const using = (name: string, scripts: object): Files => ({
  'package.json': JSON.stringify({ scripts, devDependencies: { [name]: '1' } }),
  'package-lock.json': '{}',
});
const vite = (config: string, build = 'vite build'): Files => ({
  ...using('vite', { build, test: 'vitest' }),
  'index.html': '',
  'vite.config.ts': config,
});
const astro = (config: string): Files => ({
  ...using('astro', { build: 'astro build', start: 'astro dev' }),
  'astro.config.mjs': config,
});
const adapter = (name: string): string => `import host from '${name}';\nexport default { adapter: host() }`;
const SERVER = 'createServer(handle).listen(process.env.PORT)';

const CASES: readonly (readonly [string, Files, string | RegExp])[] = [
  ['committed pages', { 'docs/index.html': '' }, 'docs'],
  ['pages at the top', { 'index.html': '', 'main.js': '' }, /^\. \| the whole repository/],
  ['Vite', vite("// outDir: 'old'"), 'dist | index.html | npm run build'],
  ['Vite with an outDir', vite("build: { outDir: resolve(__dirname, './out/') }"), 'out | index.html | npm run build'],
  ['Vite with a flag', vite("outDir: 'a'", 'vite build --outDir b'), 'b | index.html | npm run build'],
  ['Vite with a root', { ...vite("root: 'src', build: { outDir: '../www' }"), 'src/index.html': '' }, /^www \| index/],
  ['Vite with a computed outDir', vite('outDir: place'), /^dist .* computes the output directory/],
  ['Vite under a base', vite("base: '/shop/'"), /expects the site under \/shop$/],
  ['Vite with many pages', vite("appType: 'mpa'"), 'dist | npm run build'],
  ['Vite without a page', using('vite', { build: 'vite build' }), /^nothing in the repository/],
  ['Vite beside a server', { ...vite(''), 'server.js': SERVER }, 'service server.js'],
  ['Astro', astro("outDir: './built'"), 'built | npm run build'],
  ['Astro for Node', astro(adapter('@astrojs/node')), 'service dist/server/entry.mjs'],
  ['Astro for another host', astro(adapter('@astrojs/vercel')), /adapter @astrojs\/vercel/],
  [
    'Next.js that exports files',
    { ...using('next', { build: 'next build', start: 'next start' }), 'next.config.js': "output: 'export'" },
    'out | npm run build',
  ],
  [
    'SvelteKit with its static adapter',
    { ...using('@sveltejs/kit', { build: 'vite build' }), 'svelte.config.js': adapter('@sveltejs/adapter-static') },
    'build | npm run build',
  ],
  ['Eleventy without a script', using('@11ty/eleventy', {}), '_site | npm exec --no -- eleventy'],
  [
    'Eleventy with an output',
    { ...using('@11ty/eleventy', { build: 'eleventy' }), '.eleventy.js': 'dir: { output: "www" }' },
    'www | npm run build',
  ],
  [
    'VitePress',
    { ...using('vitepress', {}), 'docs/.vitepress/config.ts': '' },
    /^docs\/.vitepress\/dist .* build docs$/,
  ],
  ['a library with VitePress', using('vitepress', { build: 'tsc' }), /^nothing in the repository/],
  ['Hugo', { 'hugo.toml': '', 'layouts/index.html': '' }, 'public | hugo'],
  ['Hugo in YAML', { 'config.yaml': 'baseURL: /\r\npublishDir: out\r\n', 'content/a.md': '' }, 'out | hugo'],
  ['Hugo with a theme', { 'hugo.toml': "publishDir = 'www'", '.gitmodules': '' }, /^www \| hugo \| .*submodules/],
  ['another program’s config.toml', { 'config.toml': '', 'content/a.md': '' }, /^nothing in the repository/],
  [
    'a worker with documentation',
    { ...using('x', { start: 'node w.js' }), 'w.js': '', 'docs/index.html': '' },
    'service w.js',
  ],
];

for (const [name, files, expected] of CASES) {
  test(`init tells a site from a service: ${name}`, () => {
    if (typeof expected === 'string') assert.equal(proposed(files), expected);
    else assert.match(proposed(files), expected);
  });
}

test('a start command makes a service of what looks like a site', () => {
  assert.equal(proposed({ 'index.html': '', 'a.js': '' }, { start: ['node', 'a.js'] }), 'service a.js');
});

test('a base path is no doubt once the route strips it', () => {
  assert.doesNotMatch(proposed(vite("base: '/shop/'"), { stripped: ['/shop'] }), /expects/);
  assert.match(proposed(vite("base: '/shop/'"), { stripped: ['/app'] }), /expects/);
});
