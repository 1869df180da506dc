import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NO_RELEASE } from '../e2e/lib/released.ts';
import { fieldPaths } from './lib/documented.ts';
import { type Manifest, ROOT } from './lib/repository.ts';
import { breaksOf } from './lib/surface/compare.ts';
import { exportsOf, LIBRARIES_PAGE, publicNames, surfaceFilter, unnamedExports } from './lib/surface/public.ts';
import { faultsOf, readReleases } from './lib/surface/releases.ts';
import { documentedSchemas } from './lib/surface/sources.ts';
import { surfaceNow } from './lib/surface/surface.ts';
import type { Surface, Tree } from './lib/surface/tree.ts';

const releases = readReleases();
const now = await surfaceNow();

test('what each release had keeps working', () => {
  const faults = faultsOf(releases, now);
  const remedy = 'Keep the old beside the new, or say in CORRECTED of lib/surface/releases.ts why it had to change';
  assert.equal(faults.length, 0, `${remedy}:\n${faults.join('\n')}`);
});

test('a correction excuses a break of its own release only, and must name one', () => {
  const released = { metrics: { idunn_up: 'gauge' } };
  const corrected = { old: { 'idunn_up is gone': 'It was wrong.', 'idunn_down is gone': 'It was wrong.' } };
  assert.deepEqual(faultsOf({ old: released, new: released }, {}, corrected), [
    'old: CORRECTED names no break: idunn_down is gone',
    'new: idunn_up is gone',
  ]);
});

// A record holds only what its reader saw. The next tests compare each reader with a second source.

const page = (name: string): string => readFileSync(join(ROOT, 'docs', name), 'utf8');
const sources = globSync('packages/*/src/**/*.ts', { cwd: ROOT })
  .filter((path) => !/\.test\.ts$|\/testing\//.test(path))
  .map((path) => readFileSync(join(ROOT, path), 'utf8'));
const matches = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);
const stepsOf = (tree: Tree = {}): readonly string[] => Object.keys(tree).map((step) => step.replace(/\?$/, ''));

function assertSeen(listed: Iterable<string>, seen: readonly string[]): void {
  const names = [...listed];
  assert.notEqual(names.length, 0, 'the second source lists nothing');
  const missed = names.filter((name) => !seen.includes(name));
  assert.equal(missed.length, 0, `the surface lacks:\n${missed.join('\n')}`);
}

test('the surface has every command and option of the reference, and those of the agent’s page', () => {
  const listed = page('reference/commands.md')
    .split(/^#{2,3} /m)
    .slice(1)
    .flatMap((section) => {
      const [command = ''] = section.split('\n');
      return [command, ...matches(section, /^\| `(?:-\w, )?(--[\w-]+)/gm).map((flag) => `${command} ${flag}`)];
    });
  const seen = Object.entries(now.commands).flatMap(([name, tree]) => [
    name,
    ...stepsOf(tree).map((step) => `${name} ${step}`),
  ]);
  assertSeen(listed, seen);
  assertSeen(
    matches(page('reference/agent.md'), /^\| `node idunn-agent (\w+)/gm).map((command) => `agent ${command}`),
    seen,
  );
});

test('the surface has every route that the reference, the sources or a gate names', () => {
  const seen = Object.keys(now.requests);
  assertSeen(
    matches(page('reference/api.md'), /^### (.+)/gm).map((route) => route.replaceAll(/\{(\w+)\}/g, ':$1')),
    seen,
  );
  assertSeen(Object.keys(now.routes), seen);
  assertSeen(matches(Object.keys(now.permits).join('\n'), /((?:GET|POST) .+)/g), seen);
});

test('the surface has every TOML file that Idunn parses, and every key of the reference', () => {
  assertSeen(
    sources.flatMap((text) => matches(text, /parseSections\((\w+)Shape\b/g)),
    Object.keys(now.files),
  );
  const pages = { ladder: ['places', 'ladder-v1.json', 'topology-v1.json', 'bundle-v1.json'] };
  const single = ['recipe', 'binding', 'fleet', 'policy'].map((file) => [file, [file]] as const);
  for (const [name, files] of [...single, ...Object.entries(pages)]) {
    const keys = matches(page(`reference/${name}.md`), /^\| `([^`]+)`/gm);
    const paths = files.flatMap((file) => fieldPaths(now.files[file] ?? {}));
    assertSeen(
      keys.map((key) => key.replaceAll(/\[\]|\.NAME\b/g, '')),
      paths.flatMap((path) => path.map((_, last) => path.slice(0, last + 1).join('.'))),
    );
  }
});

test('the surface has every document that the docs name', () => {
  const tagged = matches(JSON.stringify(now), /"(?:schema|apiVersion)":"'([^']+)'"/g);
  assertSeen(documentedSchemas(), [...Object.keys(now.documents), ...Object.keys(now.formats), ...tagged]);
});

test('the surface has every error, incident and exit code of the docs', () => {
  const codes = Object.keys(now.codes);
  const rows = (text: string, kind: string): readonly string[] =>
    matches(text, /^\| `([a-z0-9]+-[a-z0-9-]+)` \|/gm).map((code) => `${kind} ${code}`);
  assertSeen(rows(page('reference/errors.md'), 'error'), codes);
  assertSeen(rows(page('reference/incidents.md'), 'incident'), codes);
  const exits = Object.values(now.codes).filter((one) => typeof one === 'string');
  assertSeen(matches(page('reference/cli.md'), /^\| (\d+) \|/gm), exits);
});

test('the surface has every metric and label of the docs, and the docs have each of the surface', () => {
  const listed = matches(page('reference/metrics.md'), /^\| (`idunn_[^|]+\|[^|]*)\|/gm).flatMap((row) => {
    const [names = [], labels = []] = row.split('|').map((cell) => matches(cell, /`(\w+)`/g));
    return names.flatMap((name) => ['type', ...labels.map((one) => `label ${one}`)].map((step) => `${name} ${step}`));
  });
  const seen = Object.entries(now.metrics).flatMap(([name, tree]) => stepsOf(tree).map((step) => `${name} ${step}`));
  assert.deepEqual(seen.toSorted(), listed.toSorted());
});

test('of the names that one package imports from another, the surface has the public and the released ones', () => {
  const imported = sources.flatMap((text) =>
    [...text.matchAll(/^import (?:type )?\{([^}]+)\} from '@idunn\/([^']+)'/gm)].flatMap(([, names = '', door]) =>
      matches(names, /(?:^|,)\s*(?:type )?(\w+)/g).map((name) => `${door}.${name}`),
    ),
  );
  const isSurface = surfaceFilter(publicNames(), Object.values(releases));
  const seen = new Set(exportsOf(now));
  assert.ok(imported.length > 1_000);
  assert.deepEqual(
    imported.filter((name) => seen.has(name) !== isSurface(name)),
    [],
  );
});

test('the page of the libraries names each new export of a public entry point, and only what exists', () => {
  const listed = publicNames();
  assertSeen(['workload', 'client', 'ladder'], [...listed.keys()]);
  assertSeen(
    [...listed].flatMap(([entry, names]) => names.map((name) => `${entry}.${name}`)),
    exportsOf(now),
  );
  assert.deepEqual(
    unnamedExports(listed, Object.values(releases), now),
    [],
    `If users need it, name it in ${LIBRARIES_PAGE}. Otherwise export it from an internal entry point.`,
  );
});

test('a new export is surface only at a public entry point, where it must be named', () => {
  const listed = publicNames('| `@idunn/client` | the API | `named` |');
  const released = [{ values: { 'client.old': '', 'kernel.old': '' }, exports: { '@idunn/install/setup': 'a | b' } }];
  const kept = ['client.new', 'kernel.old', 'install/setup', 'install/setup.b'];
  const internal = ['client/words.new', 'kernel.new', 'install/setup.c', 'install/archive', 'install/archive.a'];
  assert.deepEqual([...kept, ...internal].filter(surfaceFilter(listed, released)), kept);
  const values = { 'client.old': '', 'client.named': '', 'client.new': '', 'kernel.new': '' };
  const types = { 'api.Status': '', 'client.Status': '', 'client.Helper': '' };
  assert.deepEqual(unnamedExports(listed, released, { values, types }), ['client.Helper', 'client.new']);
});

test('every entry point in a manifest of a release is still there', { skip: NO_RELEASE }, () => {
  const git = (...words: string[]): string => execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' });
  const entriesIn = (path: string, text: string): readonly string[] =>
    Object.keys((JSON.parse(text) as Manifest).exports ?? {}).map((entry) => `${path} ${entry}`);
  const entries = globSync('packages/*/package.json', { cwd: ROOT }).flatMap((path) =>
    entriesIn(path, readFileSync(join(ROOT, path), 'utf8')),
  );
  for (const commit of Object.keys(releases)) {
    const manifests = matches(git('ls-tree', '-r', '--name-only', commit), /^(packages\/[^/]+\/package\.json)$/gm);
    assertSeen(
      manifests
        .flatMap((path) => entriesIn(path, git('show', `${commit}:${path}`)))
        .filter((one) => !one.endsWith('/testing')),
      entries,
    );
  }
});

const RELEASED: Partial<Surface> = {
  types: {
    Answer: [{ ok: 'true', value: 'T' }, { ok: 'false' }],
    Options: { 'log?': 'string' },
    Status: { health: "'down' | 'up'", 'note?': 'string', parts: { '[]': 'Status' } },
  },
  values: { load: { '(1)?': 'Options', '()': { Answer: { T: 'Status' } } } },
  exports: { '@idunn/release': 'Plan | seal' },
  documents: { 'idunn.load/v1': { at: 'string' } },
  commands: { 'idunn up': { 'word 1?': 'any', '--ref?': 'value', '--wait?': 'flag' } },
  routes: { 'GET /v1/status': 'route' },
  files: { binding: { 'node?': 'string, else "local"', target: 'string' } },
};
type Change = Partial<Surface>;

/** The breaks after some entries were exchanged. */
function after(change: Change): readonly string[] {
  const sections = Object.entries(RELEASED).map(([name, entries]) => [
    name,
    { ...entries, ...change[name as keyof Surface] },
  ]);
  return breaksOf(RELEASED, Object.fromEntries(sections) as Surface);
}

test('an addition is let through', () => {
  const status = { health: "'down' | 'up' | 'weak'", 'note?': 'string', parts: { '[]': 'Status' }, age: 'number' };
  assert.deepEqual(after({ types: { Status: status, Options: { 'log?': 'string | null', 'quick?': 'boolean' } } }), []);
  assert.deepEqual(
    after({ commands: { 'idunn up': { 'word 1?': 'any', '--ref?': 'value', '--wait?': 'flag', '-w?': 'flag' } } }),
    [],
  );
  assert.deepEqual(
    after({ values: { load: { '(1)?': 'Options', '(2)?': 'string', '()': { Answer: { T: 'Status' } } } } }),
    [],
  );
});

test('a type may get a name, another name or none: what it holds is compared', () => {
  const view = { health: "'down' | 'up'", 'note?': 'string', parts: { '[]': 'View' } };
  const load = { '(1)?': { 'log?': 'string' }, '()': [{ ok: 'true', value: 'View' }, { ok: 'false' }] };
  assert.deepEqual(after({ types: { View: view }, values: { load } }), []);
  assert.deepEqual(after({ types: { View: { ...view, health: "'up'" } }, values: { load } }), [
    "load () value health is no longer 'down'",
  ]);
});

test('what is gone, means something else or has to be given is named', () => {
  const cases: readonly (readonly [Change, string])[] = [
    [{ types: { Options: { 'log?': 'string', name: 'string' } } }, 'load (1) name has to be given now'],
    [{ types: { Options: { log: 'string' } } }, 'load (1) log may no longer be left out'],
    [{ values: { load: { '()': { Answer: { T: 'Status' } } } } }, 'load (1) is gone'],
    [{ values: { load: { '(1)?': 'Options', '()': 'null | Status' } } }, 'load () may be null now'],
    [{ documents: { 'idunn.load/v1': { at: 'number | string' } } }, 'idunn.load/v1 at may be number now'],
    [{ exports: { '@idunn/release': 'BuildPlan | seal' } }, '@idunn/release is no longer Plan'],
    [{ documents: { 'idunn.load/v1': { 'at?': 'string' } } }, 'idunn.load/v1 at may be missing now'],
    [{ commands: { 'idunn up': { 'word 1?': 'any', '--wait?': 'flag' } } }, 'idunn up --ref is gone'],
    [
      { commands: { 'idunn up': { 'word 1?': 'any', '--ref?': 'flag', '--wait?': 'flag' } } },
      'idunn up --ref is no longer value',
    ],
    [
      { files: { binding: { 'node?': 'string, else "far"', target: 'string' } } },
      'binding node is no longer string, else "local"',
    ],
  ];
  for (const [change, told] of cases) assert.ok(after(change).includes(told), `${told}: ${after(change).join('; ')}`);
});

test('whatever is taken away from a release is named', () => {
  for (const commit of new Set(['a3f8b42', '56900372', '5ad3813b', '53424c07', '6cc5d56c', ...Object.keys(releases)])) {
    const released = releases[commit] ?? {};
    const named = new Set(breaksOf(released, {}));
    const names = Object.values(released).flatMap((entries) => Object.keys(entries));
    assert.ok(names.length > 500, commit);
    assert.deepEqual(
      names.filter((name) => !named.has(`${name} is gone`)),
      [],
    );
  }
});

test('the product still names each environment variable of a release', { skip: NO_RELEASE }, () => {
  const variablesAt = (...commit: string[]) => {
    const sources = ['packages/*/src/*.ts', ':!*.test.ts', ':!*/testing/*', ':!packages/simulator'];
    const words = ['grep', '-hoE', 'IDUNN_[A-Z_]+', ...commit, '--', ...sources];
    return new Set(execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' }).split('\n'));
  };
  const now = variablesAt();
  assert.ok(now.has('IDUNN_FLEET'));
  const gone = Object.keys(readReleases()).flatMap((commit) =>
    [...variablesAt(commit)].filter((name) => !now.has(name)),
  );
  assert.deepEqual(gone, []);
});
