// Finds the source files that an app's commands can reach, so that guesses ignore code that never runs on a server.
import { posix } from 'node:path';
import { DOCKERFILES } from '../declared/files.ts';
import { type Facts, isShell, type SourceText, sources } from '../facts.ts';
import { goModuleOf } from './manifest.ts';
import type { Started } from './started.ts';

/** Code that a server does not run, unless a command or an import names it. */
const ASIDE = new RegExp(
  '(?:^|/)(?:docs?|examples?|demos?|samples?|e2e|tests?[_-]\\w+|cypress|fixtures|bench(?:marks?)?|\\.[\\w-]+)/|' +
    '^(?:scripts?|tools|extra|contrib|hack|dev|packaging|public|static)/|^(?!next\\.)[^/]+\\.config\\.\\w+$',
);
/** Files that a server or a tool for migrations loads by their names. */
const LOADED = /(?:^|\/)(?:knexfile\.\w+|gunicorn\.conf\.py|manage\.py|(?:alembic|migrations)\/env\.py)$/;
const LOADS_BUILD = /["'`](?:(?:\.\.?\/)+(?:build|dist)\/\S*(?:server|handler|entry|index\.[cm]?js)|virtual:|next["'])/;
/** Packages that load each file of a directory, such as its routes. */
const AUTOLOADER = /["'](?:@fastify\/autoload|fastify-autoload|require-(?:all|dir(?:ectory)?)|consign)["']/;
const COMPUTED_IMPORT = /\b(?:require|import)\((?:[\w`]|["'][^"'\n]*["'] *\+)/;
/** A class of settings for tests, beside the one for production. */
const FOR_TESTS = /^class (?:Unit)?Test\w*(?:Config|Settings)\w*\b.*:\r?\n(?:[ \t].*\r?\n|\r?\n)*/gm;
const PYTHON = /python|\.py\b|\b(?:pip3?|uv|poetry|conda|django|flask)\b|wsgi|icorn/;
const FILES = {
  node: /\.[cm]?[jt]sx?$/,
  python: /\.py$/,
  go: /\.go$/,
  ruby: /\.rb$/,
  java: /\.(?:java|kt)$/,
  rust: /\.rs$/,
};
const JS_ENDINGS = ['', '/index'].flatMap((name) =>
  ['js', 'ts', 'mjs', 'cjs', 'mts', 'tsx', 'jsx'].map((extension) => `${name}.${extension}`),
);

/**
 * Narrows `sources` to the code that these commands reach through imports. Imports cannot be followed from a
 * framework's program, a build's output, or code that loads a whole directory. Then all code outside `ASIDE` counts.
 */
export function reachedBy(facts: Facts, commands: readonly Started[]): Facts {
  const sourcesByPath = new Map(sources(facts).map((source) => [source.path, source]));
  const language = commands[0]?.language ?? null;
  // If the image has no Python, the repository's Python files are maintainers' scripts, and do not count.
  const hasPython =
    commands.length > 0 || facts.texts.some(({ path, text }) => DOCKERFILES.test(path) && PYTHON.test(text));
  const isRun = (path: string) => (language ? FILES[language].test(path) : hasPython || !FILES.python.test(path));
  const appSources = [...sourcesByPath.values()].filter(
    (source) => !ASIDE.test(source.path) && !isShell(source) && isRun(source.path),
  );
  const directories = Map.groupBy(sourcesByPath.keys(), (path) => posix.dirname(path));
  const filesIn = (directory: string): readonly string[] => directories.get(directory) ?? [];
  const namedFiles = commands.map(({ service: { path, module, becomes, interpreterArgs = [], cwd = '.' }, args }) =>
    namedIn([path, module, becomes?.path, becomes?.module, ...interpreterArgs, ...args].join(' '), cwd),
  );
  const mains = appSources.filter(({ text }) => language === 'go' && /^package main\b/m.test(text));

  const reached = new Set<string>();
  const follow = (paths: readonly string[]): void => {
    const queue = new Set(paths);
    for (const path of queue) {
      const source = sourcesByPath.get(path);
      if (source === undefined || reached.has(path)) continue;
      reached.add(path);
      for (const next of importsOf(facts, source, filesIn)) queue.add(next);
    }
  };

  follow([...(namedFiles[0] ?? []), ...mains.map(({ path }) => path)]);
  const code = [...reached].flatMap((path) =>
    /\.(?:[cm]?[jt]sx?|py|go)$/.test(path) ? (sourcesByPath.get(path) ?? []) : [],
  );
  const areImportsComplete =
    code.length > 0 && !code.some(({ text }) => LOADS_BUILD.test(text) || loadsDirectory(text));
  // Sibling packages of a workspace always count, because they are imported by name and not by path.
  const further = appSources.filter(({ path }) => !areImportsComplete || LOADED.test(path) || path.startsWith('../'));
  follow([...namedFiles.flat(), ...further.map(({ path }) => path)]);

  // Settings classes for tests are blanked instead of removed, so that line numbers stay right.
  const texts = facts.texts.map(({ path, text }) => ({
    path,
    text: path.endsWith('.py') ? text.replaceAll(FOR_TESTS, (testClass) => testClass.replaceAll(/.+/g, '')) : text,
  }));
  return { ...facts, texts, reached };
}

const loadsDirectory = (text: string): boolean =>
  AUTOLOADER.test(text) || (text.includes('readdir') && COMPUTED_IMPORT.test(text));

/** The files that the words of a command may name. */
const namedIn = (line: string, cwd: string): readonly string[] =>
  line.split(/[\s"'=;:]+/).flatMap((word) => [...jsFiles(posix.join(cwd, word)), ...pythonFiles([cwd, 'src'], word)]);

/** The files that an import may mean. TypeScript imports `a.ts` as `a.js`, so other extensions are tried too. */
const jsFiles = (path: string): readonly string[] => [
  path,
  ...JS_ENDINGS.map((ending) => posix.normalize(path.replace(/\.[cm]?js$/, '') + ending)),
];

/** The files that importing a Python module may run, including those of each package above it. */
const pythonFiles = (roots: readonly string[], module: string): readonly string[] =>
  module
    .split('.')
    .flatMap((_, index, parts) =>
      roots
        .map((root) => posix.join(root, ...parts.slice(0, index + 1)))
        .flatMap((path) => [`${path}.py`, `${path}/__init__.py`, `${path}/__main__.py`]),
    );

function importsOf(facts: Facts, source: SourceText, filesIn: (directory: string) => readonly string[]): string[] {
  const { path, text } = source;
  const here = posix.dirname(path);
  if (isShell(source)) return [...namedIn(text, '.')];
  if (path.endsWith('.go')) {
    const module = `${goModuleOf(facts)}/`;
    const imported = [...text.matchAll(/"([\w./-]+)"/g)].filter(([, name]) => `${name}/`.startsWith(module));
    const packages = [here, ...imported.map(([, name = '']) => name.slice(module.length) || '.')];
    return packages.flatMap(filesIn).filter((file) => FILES.go.test(file));
  }

  if (path.endsWith('.py')) {
    const roots = ['.', 'src', here, posix.dirname(here), path.split('/')[0] ?? '.'];
    const imports = text.matchAll(/^[ \t]*(?:from (\.*)([\w.]*) )?import[ \t]+(\([^)]*\)|.*)/gm);
    // Frameworks load settings, apps and routes by the names of their modules.
    const strings = [...text.matchAll(/["']([a-z_]\w*(?:\.\w+)*)(?::\w+)?["']/g)]
      .flatMap(([name = '', module = '']) => (/[.:]/.test(name) || /settings/.test(path) ? module : []))
      .flatMap((module) => pythonFiles(['.', 'src'], module));
    return [
      ...[...imports].flatMap(([, dots = '', from = '', names = '']) =>
        (names.match(/[\w.*]+/g) ?? []).flatMap((name) =>
          pythonFiles(dots === '' ? roots : [posix.join(path, '../'.repeat(dots.length))], `${from}.${name}`),
        ),
      ),
      ...strings.flatMap((file) => (file.endsWith('/__init__.py') ? filesIn(posix.dirname(file)) : file)),
    ];
  }

  return [...text.matchAll(/\b(?:from|import|require)\s*\(?\s*["'`]([^"'`\n]+)/g)].flatMap(([, name = '']) => {
    const roots = name.startsWith('.') ? [here] : ['.', 'src'];
    return roots.flatMap((root) => jsFiles(posix.join(root, name.replace(/^[@~#$]\/?/, ''))));
  });
}
