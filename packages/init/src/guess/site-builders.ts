import { posix } from 'node:path';
import { type Facts, firstTracked, isTracked, textOf } from '../facts.ts';
import { type BuildStep, type Doubt, declaredFact, type Guess } from '../model.ts';
import { joined } from '../paths.ts';
import { dependsOn, scriptOf } from './manifest.ts';

/** A site generator that the repository uses. */
export interface SiteBuilder {
  readonly name: string;
  readonly because: string;
  /** The build command if package.json has no build script. */
  readonly argv: BuildStep['argv'];
  readonly output: string;
  /** Every page is rendered in the browser, so a path without a file gets index.html. */
  readonly isSinglePage: boolean;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

export const configsOf = (name: string): string[] =>
  ['js', 'mjs', 'cjs', 'ts', 'mts'].map((ending) => `${name}.${ending}`);
const HUGO_CONFIGS = ['hugo', 'config/_default/hugo', 'config', 'config/_default/config'].flatMap((name) =>
  ['toml', 'yaml', 'yml', 'json'].map((ending) => `${name}.${ending}`),
);

/** Each generator's configuration files, and the setting and flag that name its output. */
const BUILDERS = [
  { name: 'astro', configs: configsOf('astro.config'), key: 'outDir', flag: '--outDir', output: 'dist' },
  {
    name: 'vitepress',
    configs: [...configsOf('.vitepress/config'), ...configsOf('docs/.vitepress/config')],
    key: 'outDir',
    flag: '--outDir',
    output: '.vitepress/dist',
  },
  {
    name: '@11ty/eleventy',
    configs: ['.eleventy.js', ...configsOf('eleventy.config')],
    key: 'output|setOutputDirectory',
    flag: '--output',
    output: '_site',
  },
  { name: 'hugo', configs: HUGO_CONFIGS, key: 'publish[dD]ir', flag: '--destination|-d', output: 'public' },
  // Next and SvelteKit reach this list only in their static modes. Otherwise they are handled as frameworks.
  { name: 'next', configs: configsOf('next.config'), key: 'distDir', flag: null, output: 'out' },
  { name: '@sveltejs/kit', configs: configsOf('svelte.config'), key: 'pages', flag: null, output: 'build' },
  { name: 'react-scripts', configs: [], key: 'BUILD_PATH', flag: null, output: 'build' },
  { name: 'vite', configs: configsOf('vite.config'), key: 'outDir', flag: '--outDir', output: 'dist' },
] as const;

export function siteBuilder(facts: Facts, stripped: readonly string[]): SiteBuilder | null {
  const script = scriptOf(facts, 'build') ?? '';
  // Many projects use VitePress only for their documentation.
  const uses = (name: string): boolean =>
    dependsOn(facts, name) !== null && (name !== 'vitepress' || /^$|vitepress/.test(script));
  const builder = BUILDERS.find(({ name }) => (name === 'hugo' ? isHugo(facts) : uses(name)));
  if (builder === undefined) return null;

  const { name } = builder;
  const file = firstTracked(facts, builder.configs);
  const config = configText(facts, file);
  const root = name === 'vite' ? (setting(config, 'root') ?? '.') : '.';
  // A Vite project without an HTML page builds a library or a framework's server, and not a site.
  if (name === 'vite' && !config.includes('.html') && !facts.tracked.some((path) => isPageIn(root, path))) return null;
  if (name === 'astro' && astroAdapter(facts) !== null) return null;

  const flagged =
    builder.flag === null ? undefined : new RegExp(`\\s(?:${builder.flag})[= ]["']?([^\\s"']+)`).exec(script)?.[1];
  const configured = flagged ?? setting(config, builder.key);
  const siteRoot =
    name === 'vitepress'
      ? (/vitepress build ([^\s-]\S*)/.exec(script)?.[1] ?? (file?.startsWith('docs/') ? 'docs' : '.'))
      : root;
  const words = name === '@11ty/eleventy' ? ['eleventy'] : [name, 'build', ...(name === 'vitepress' ? [siteRoot] : [])];
  const output = joined(siteRoot, configured ?? builder.output);
  const isComputed = configured === undefined && new RegExp(`\\b(?:${builder.key})\\s*[:(,]`).test(config);
  const base = setting(config, 'base|pathPrefix')?.replace(/\/$/, '') ?? '';

  return {
    name,
    because: name === 'hugo' ? `${file} is committed` : `package.json depends on ${name}`,
    argv: name === 'hugo' ? ['hugo'] : ['npm', 'exec', '--no', '--', ...words],
    output,
    isSinglePage:
      name === 'react-scripts' ||
      (name === 'vite' && setting(config, 'appType') !== 'mpa' && isTracked(facts, posix.join(root, 'index.html'))),
    guesses:
      configured === undefined
        ? []
        : [declaredFact(`the build writes to ${output}/`, `${flagged === undefined ? file : 'scripts.build'} says so`)],
    doubts: [
      ...(isComputed
        ? [{ what: `${file} computes the output directory; ${output}/ is assumed`, remedy: CORRECT }]
        : []),
      ...(/^\/./.test(base) && !stripped.includes(base)
        ? [
            {
              what: `${file} expects the site under ${base}`,
              remedy: `Serve it there: idunn init --prefix ${base} --strip-prefix.`,
            },
          ]
        : []),
    ],
  };
}

const CORRECT = 'Correct the path of the [[artifact]] in the recipe.';

const isPageIn = (root: string, path: string): boolean =>
  path.endsWith('.html') && posix.dirname(path) === posix.join(root, '.');

/** Many programs have a config.toml, so that file counts as Hugo's only with a `baseURL` and a content directory. */
function isHugo(facts: Facts): boolean {
  const file = firstTracked(facts, HUGO_CONFIGS);
  if (file === null) return false;
  return (
    file.includes('hugo.') ||
    (/baseurl/i.test(configText(facts, file)) && facts.tracked.some((path) => path.startsWith('content/')))
  );
}

/** The adapter package that makes an Astro project a server. `null` for a project that builds only static files. */
export function astroAdapter(facts: Facts): string | null {
  const config = configText(facts, firstTracked(facts, configsOf('astro.config')));
  const name = /\badapter\s*:\s*(\w+)/.exec(config)?.[1];
  if (name === undefined) return null;
  return new RegExp(`import\\s+${name}\\s+from\\s*["']([^"']+)`).exec(config)?.[1] ?? name;
}

/** A configuration file's text, without comment lines. */
export const configText = (facts: Facts, file: string | null): string =>
  (textOf(facts, file ?? '') ?? '').replaceAll(/^\s*(?:\/\/|#|\/?\*).*$/gm, '');

/**
 * A string literal in a configuration. Also matches `resolve(__dirname, 'text')`, and an unquoted value in Hugo's YAML.
 */
function setting(config: string, key: string): string | undefined {
  const literal = `\\s*[:=(]\\s*(?:[\\w.]+\\((?:__dirname|import\\.meta\\.dirname),\\s*)?["'\`]([^"'\`$\\n]+)["'\`]`;
  const match = new RegExp(`\\b(?:${key})["']?${literal}|^(?=publish)(?:${key}):[ \\t]*([\\w./-]+)`, 'm').exec(config);
  return match?.[1] ?? match?.[2];
}
