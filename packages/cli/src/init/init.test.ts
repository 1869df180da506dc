import assert from 'node:assert/strict';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { git, idunn, programs, repository, scratch, writeAll } from '../testing/repository.ts';
import type { InitReport } from './render.ts';

const SERVER = `require('node:http').createServer((q, r) => r.end('/healthz')).listen(process.env.PORT);\n`;
const NODE = { 'package.json': '{"name":"notes","scripts":{"start":"node server.js"}}', 'server.js': SERVER };

interface Yard {
  readonly source: string;
  readonly fleet: string;
  readonly init: (...words: string[]) => ReturnType<typeof idunn>;
  readonly report: (...words: string[]) => Promise<InitReport>;
}

async function yard(t: TestContext, files: Readonly<Record<string, string | Uint8Array>>): Promise<Yard> {
  const root = await scratch(t);
  const source = await repository(join(root, 'source'), files);
  const fleet = join(root, 'fleet');
  const path = await programs(root, ['node', 'python3']);
  const variable = (name: string) => (name === 'PATH' ? path : undefined);
  const init = (...words: string[]) => idunn(source, ['init', '--fleet', fleet, ...words], { variable });
  const report = async (...words: string[]) => JSON.parse((await init('--json', ...words)).out) as InitReport;
  return { source, fleet, init, report };
}

const filesOf = async (directory: string): Promise<string[]> =>
  (await readdir(directory, { recursive: true }).catch(() => [])).filter((name) => !name.startsWith('.git')).toSorted();

test('F6: init --help and wrong words write nothing', async (t) => {
  const { source, fleet, init } = await yard(t, NODE);
  assert.equal((await init('--help')).code, 0);
  for (const words of [
    ['--port', '0'],
    ['--port', '70000'],
    ['--state', 'redis:x'],
    ['--state', 'sqlite:../x'],
    ['--health', 'x'],
    ['--target', 'A'],
  ]) {
    assert.equal((await init(...words)).code, 2, words.join(' '));
  }
  assert.deepEqual(await filesOf(fleet), []);
  assert.deepEqual(await filesOf(source), ['package.json', 'server.js']);
});

test('init makes the fleet, says what it guessed and from what, and names the next commands', async (t) => {
  const { fleet, source, init } = await yard(t, NODE);
  const { out } = await init('--port', '8123');
  assert.match(
    out,
    /wrote \S+fleet\.toml\n.*wrote \S+deployment\/idunn\/recipe\.toml\n.*wrote \S+bindings\/notes\.toml/,
  );
  assert.match(out, /node runs server\.js\n +scripts\.start of package\.json is "node server\.js"/);
  assert.match(out, /Is this right\?.*\n +\? it keeps no files/);
  assert.match(
    out,
    /git add deployment\/idunn\/recipe\.toml\n.*git commit[^]*daemon --detach[^]*plan notes[^]*up notes/,
  );
  const binding = await readFile(join(fleet, 'bindings/notes.toml'), 'utf8');
  assert.match(binding, /port = 8123/);
  assert.match(binding, new RegExp(`minimum_revision = "${git(source, 'rev-parse', 'HEAD')}"`));
});

test('init never writes over a file, and then writes none of the others', async (t) => {
  const { fleet, source, init } = await yard(t, { ...NODE, 'deployment/idunn/recipe.toml': '# mine\n' });
  const said = await init();
  assert.equal(said.code, 3);
  assert.match(said.err, /init-exists: \S+recipe\.toml already exists; nothing was written/);
  assert.deepEqual(await filesOf(fleet), []);
  assert.equal(await readFile(join(source, 'deployment/idunn/recipe.toml'), 'utf8'), '# mine\n');
});

test('init can be run again: it shows the difference, and writes it only when asked', async (t) => {
  const { fleet, source, init } = await yard(t, NODE);
  const [recipe, binding] = [join(source, 'deployment/idunn/recipe.toml'), join(fleet, 'bindings/mine.toml')];
  await init('--target', 'mine', '--port', '8123', '--prefix', '/a');
  const first = await readFile(binding, 'utf8');
  git(source, 'add', '--all');
  git(source, 'commit', '--quiet', '--message', 'Deploy');
  const same = await init();
  assert.equal(same.code, 0, same.out + same.err);
  assert.match(same.out, /unchanged: .*recipe\.toml\n.*unchanged: .*mine\.toml/);
  assert.doesNotMatch(same.out, /git commit/);

  await writeAll(source, { 'deployment/idunn/recipe.toml': `${await readFile(recipe, 'utf8')}# a note\n` });
  const shown = await init('--port', '8124');
  assert.equal(shown.code, 3);
  assert.match(shown.out, /^- listen = .*8123 \}\n\+ listen = .*8124 \}$/m);
  assert.match(shown.err, /--overwrite/);
  assert.equal(await readFile(binding, 'utf8'), first);

  assert.equal((await init('--port', '8124', '--overwrite')).code, 0);
  assert.equal(await readFile(binding, 'utf8'), first.replace('8123', '8124'));
  assert.equal(await readFile(`${binding}.old`, 'utf8'), first);
  assert.match(await readFile(recipe, 'utf8'), /a note/);

  const edited = (await readFile(recipe, 'utf8')).replace('path = "/"', 'path = "/mine"');
  await writeAll(source, {
    'deployment/idunn/recipe.toml': edited,
    'app.json': '{"healthchecks":{"web":[{"path":"/up"}]}}',
  });
  git(source, 'add', 'app.json');
  assert.match((await init('--overwrite')).out, /your edits of health\.path are kept/);
  await init('--overwrite', '--health', '/said');
  assert.match(await readFile(recipe, 'utf8'), /path = "\/said"/);

  git(source, 'checkout', '--quiet', '-b', 'feature');
  for (const words of [[], ['--overwrite']])
    assert.match((await init(...words)).err, /names another origin or branch[^]*--target NAME/);
  assert.equal(await readFile(binding, 'utf8'), first.replace('8123', '8124'));
});

test('init --print shows the files and writes nothing', async (t) => {
  const { fleet, source, init } = await yard(t, NODE);
  assert.match((await init('--print')).out, /── \S+recipe\.toml\n# How notes is built/);
  assert.deepEqual(await filesOf(fleet), []);
  assert.deepEqual(await filesOf(source), ['package.json', 'server.js']);
});

test('looking at a repository runs no monitor that its settings name', async (t) => {
  const { source, fleet, init } = await yard(t, NODE);
  git(source, 'config', 'core.fsmonitor', `touch ${fleet}; false`);
  assert.equal((await init('--print')).code, 0);
  await assert.rejects(stat(fleet), { code: 'ENOENT' });
});

test('a second target of the fleet gets a port that no binding names', async (t) => {
  const { fleet, init } = await yard(t, NODE);
  await init('--port', '8080');
  const other = await repository(join(fleet, '../other'), {
    'app.py': 'import os\nos.environ["PORT"]\n"/healthz"\n.listen(',
  });
  const said = await idunn(other, ['init', '--fleet', fleet, '--json']);
  const { files } = JSON.parse(said.out) as InitReport;
  assert.ok(
    files.every(({ path }) => !path.endsWith('fleet.toml')),
    'the fleet is there already',
  );
  const port = /port = (\d+)/.exec(files.find(({ path }) => path.endsWith('bindings/other.toml'))?.text ?? '')?.[1];
  assert.notEqual(port, undefined);
  assert.notEqual(port, '8080');
});

test('what only the operator knows is asked for, and is no mistake in the files', async (t) => {
  const { report } = await yard(t, {
    'app.py': ['import os, sqlite3', 'key = os.getenv("STRIPE_API_KEY")', 'mode = os.environ["MODE"]'].join('\n'),
  });
  const { doubts, faults, next } = await report();
  const text = JSON.stringify(doubts);
  assert.match(text, /nothing tells the program where its data is/);
  assert.deepEqual(faults, []);
  assert.match(next.join('\n'), / env set \S+ MODE=VALUE\n.* try.*\n.* plan /);
});

test('a project is understood however its files were saved, and a broken one is named at its place', async (t) => {
  const windows = await yard(t, { ...NODE, 'package.json': `\uFEFF${NODE['package.json']}\r\n` });
  assert.match(JSON.stringify(await windows.report()), /scripts\.start of package\.json is/);
  // As PowerShell writes what pip freeze prints.
  const frozen = Buffer.from('\uFEFFflask==3.1.0\r\n', 'utf16le');
  const python = await yard(t, { 'app.py': 'print(1)\n', 'requirements.txt': frozen });
  assert.match(JSON.stringify(await python.report()), /requirements\.txt names flask/);
  const broken = /package\.json:2:10 is not JSON: Unexpected token '“' \(a typographic quote, U\+201C: type ./;
  const pasted = await yard(t, { ...NODE, 'package.json': '{\n "name": “notes”}' });
  assert.match((await pasted.report()).doubts[0]?.what ?? '', broken);
  const alone = await yard(t, { 'package.json': '{\n "name": “notes”}', 'start.js': SERVER });
  assert.match((await alone.init()).err, broken);
});

test('data that lies beside the program is found and left where it is', async (t) => {
  const { source, report } = await yard(t, {
    ...NODE,
    'server.js': `require('better-sqlite3')(process.env.DB_PATH)\n${SERVER}`,
  });
  await writeAll(source, { 'var/notes.sqlite3': '' });
  const { doubts, state, files } = await report();
  assert.match(doubts[0]?.what ?? '', /^var\/notes\.sqlite3 may be its existing data/);
  assert.match(files.find(({ path }) => path.endsWith('recipe.toml'))?.text ?? '', /path = "notes\.sqlite3"/);
  assert.match(state ?? '', /fleet\/data\/notes$/);
});

test('a repository that shows nothing is refused with the words to say; somebody at a terminal is asked', async (t) => {
  const { source, fleet, init } = await yard(t, { 'tool.rb': 'puts 1\n' });
  const said = await init();
  assert.equal(said.code, 3);
  assert.match(said.err, /init-unrecognised[^]*idunn init -- PROGRAM FILE/);
  const asked: string[] = [];
  const ask = (question: string) => (asked.push(question), Promise.resolve('ruby tool.rb {port}'));
  const answered = await idunn(source, ['init', '--fleet', fleet, '--json'], { ask });
  assert.equal(asked.length, 1);
  assert.match(answered.out, /ruby runs tool\.rb/);
  assert.match(
    (await init('--', 'python3', 'absent.py')).err,
    /python3 absent\.py leads to no file that Git tracks here, and to no program that its packages bring/,
  );
});

test('outside a work tree, or before its first commit, nothing is guessed', async (t) => {
  const root = await scratch(t);
  assert.match(
    (await idunn(root, ['init', '--fleet', 'f'])).err,
    /init-repository-unusable: \S+ is not in a Git work tree/,
  );
  git(root, 'init', '--quiet', '--initial-branch=main');
  assert.match((await idunn(root, ['init', '--fleet', 'f'])).err, /has no commit yet/);
});

test('without any fleet, the refusal says how one is made', async (t) => {
  const { source } = await yard(t, NODE);
  const said = await idunn(source, ['init'], { home: source });
  assert.match(said.err, /fleet-not-found[^]*idunn init --fleet DIRECTORY: a fleet is made there/);
});

test('the state root is private, and a user of its own can pass through the directory above it', {
  skip: process.getuid?.() !== 0 && 'only root gives a service a user of its own',
}, async (t) => {
  const { fleet, init } = await yard(t, NODE);
  assert.equal((await init('--state', 'sqlite:notes.db')).code, 0);
  const modeOf = async (path: string): Promise<number> => (await stat(join(fleet, path))).mode & 0o777;
  assert.deepEqual([await modeOf('data'), await modeOf('data/notes')], [0o711, 0o700]);
});

test('--domain writes the names on 443 with a redirect and ACME, and says what fleet.toml needs', async (t) => {
  const { init, report } = await yard(t, NODE);
  for (const name of ['*.example.org', 'https://example.org', '192.0.2.1', 'a_b.example.org']) {
    assert.equal((await init('--domain', name)).code, 2, name);
  }
  const { files, doubts, faults } = await report('--domain', 'Notes.Example.org.', '--domain', 'bücher.example');
  const binding = files.at(-1)?.text ?? '';
  assert.match(
    binding,
    /port = 443 }\nnames = \["notes\.example\.org", "xn--bcher-kva\.example"\]\nredirect = .*port = 80 }/,
  );
  assert.match(binding, /\[route\.tls\]\nacme = true\n/);
  assert.deepEqual(faults, []);
  assert.match(doubts.map(({ remedy }) => remedy).join(), /\[acme\]\ndirectory = .*\nagree_to_terms = true/);
});

test('init writes a valid PostgreSQL store, and a second run gives none to a service that had none', async (t) => {
  const { report } = await yard(t, {
    'package.json': '{"name":"notes","scripts":{"start":"node server.js"},"dependencies":{"pg":"8"}}',
    'server.js': `${SERVER}connect(process.env.DATABASE_URL ?? 'postgres://localhost/notes');\n`,
  });
  const first = await report();
  assert.deepEqual([first.faults, first.start], [[], 'overlapping']);
  assert.match(first.next.join('\n'), /postgres setup notes\n.* up notes$/);
  await report('--no-postgres', '--overwrite');
  const again = await report();
  assert.deepEqual([again.postgres, again.unchanged?.length], [undefined, 2]);
});

test('init says so if Git ignores the recipe, but not if a later rule takes it back in', async (t) => {
  const ignored = await yard(t, { ...NODE, '.gitignore': 'dist\n*.toml\n' });
  assert.match((await ignored.init()).out, /Git ignores the recipe \(\.gitignore:2:\*\.toml\)[^]*^ {2}git add -f /m);
  const excepted = await yard(t, { ...NODE, '.gitignore': '*.toml\n!recipe.toml\n' });
  assert.doesNotMatch((await excepted.init()).out, /Git ignores|add -f/);
});
