import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from './facts.ts';
import type { Proposal, Wishes } from './model.ts';
import { proposeAny } from './propose.ts';
import { bindingText } from './write/binding.ts';
import { recipeText, withoutMigrations } from './write/recipe.ts';

type Files = Readonly<Record<string, string>>;

const factsOf = (files: Files): Facts => ({
  repository: '/srv/app',
  prefix: '',
  commit: '0'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(files),
  untracked: [],
  texts: Object.entries(files).map(([path, text]) => ({ path, text })),
  programs: {},
  network: [],
  controlGroups: true,
});

const WISHES: Wishes = { target: 'app', health: null, tcp: false, stores: [], embedded: false, start: [] };

function proposed(files: Files, wishes: Partial<Wishes> = {}): Proposal {
  const answer = proposeAny(factsOf(files), { ...WISHES, ...wishes });
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  return answer.value;
}

const manifest = (fields: object): Files => ({ 'package.json': JSON.stringify(fields) });
const stepsOf = ({ steps }: Proposal): string => steps.map(({ argv }) => argv.join(' ')).join('; ');
const valueOf = ({ variables }: Proposal, name: string) => variables.find((one) => one.name === name)?.value;
const doubtsOf = ({ doubts }: Proposal): string => doubts.map(({ what }) => what).join('\n');
const scriptOf = ({ service }: Proposal) => service.interpreterArgs?.[1];
const bindingOf = (proposal: Proposal): string =>
  bindingText(proposal, factsOf({}), { stateRoot: '/srv/state', port: 8080 }).text;

const BUILT = { scripts: { build: 'tsc', start: 'node dist/main' }, devDependencies: { typescript: '6' } };
const NEXT = { scripts: { build: 'next build', start: 'next start -p 3000' }, dependencies: { next: '16' } };
const STATE = { stores: [{ id: 'data', kind: 'sqlite', path: 'a.db' }] } as const;

test('the lockfile chooses the package manager, and package.json chooses between several', () => {
  const steps = (files: Files, more = {}): string =>
    stepsOf(proposed({ ...manifest({ ...BUILT, ...more }), ...files }));
  assert.equal(steps({ 'package-lock.json': '' }), 'npm ci; npm run build; npm prune --omit=dev');
  assert.match(steps({ 'pnpm-lock.yaml': '' }), /^pnpm install .*symlinked.*; pnpm run build; pnpm install .*--prod/);
  assert.match(steps({ 'yarn.lock': '' }), /^yarn install --frozen-lockfile; yarn run build; .*--production$/);
  assert.equal(steps({ 'yarn.lock': '__metadata:\n' }), 'yarn install --immutable; yarn run build');
  assert.equal(steps({ 'bun.lock': '' }), 'bun install --frozen-lockfile; bun run build');
  assert.match(steps({ 'package-lock.json': '', 'bun.lockb': '' }, { packageManager: 'bun@1.3.0' }), /^bun/);
  const berry = proposed({ ...manifest(BUILT), 'yarn.lock': '', '.yarnrc.yml': '' });
  assert.equal(berry.service.path, 'dist/main.js');
  assert.match(recipeText(berry, ''), /environment = \["YARN_NODE_LINKER"\]/);
  assert.match(bindingOf(berry), /YARN_NODE_LINKER = "node-modules"/);
});

test('Bun runs a script or a file, and watches nothing', () => {
  const files = { 'bun.lock': '', 'src/index.ts': '' };
  for (const scripts of [{}, { start: 'bun run --hot src/index.ts' }, { start: 'bun go', go: 'bun src/index.ts' }]) {
    const { service } = proposed({ ...files, ...manifest({ scripts }) });
    assert.deepEqual(service, { artifact: 'app', path: 'src/index.ts', interpreter: 'bun' });
  }
});

test('what serves only development is left out of the start', () => {
  const starts = [
    { start: 'nodemon a.js' },
    { start: 'node --watch --env-file=.env a.js' },
    { start: 'nest start', 'start:prod': 'node a.js' },
  ];
  for (const scripts of starts) {
    const { service } = proposed({ 'a.js': '', ...manifest({ scripts }) });
    assert.deepEqual(service, { artifact: 'app', path: 'a.js', interpreter: 'node' });
  }
});

test('a package for development stays if the service runs it', () => {
  const tsx = manifest({ scripts: { start: 'tsx a.ts' }, devDependencies: { tsx: '4' } });
  assert.equal(stepsOf(proposed({ ...tsx, 'a.ts': '', 'package-lock.json': '' })), 'npm ci');
});

test('a program of a local package is its own file, whatever the package manager links', () => {
  const { service } = proposed({
    ...manifest({ scripts: { start: 'tiny' }, dependencies: { tiny: 'file:lib/tiny' } }),
    'lib/tiny/package.json': '{ "bin": { "tiny": "cli.js" } }',
  });
  assert.equal(service.path, 'node_modules/tiny/cli.js');
});

test('PORT is always given, and doubted only if nothing shows that it is read', () => {
  const bare = proposed({ 'server.js': '' });
  const gunicorn = proposed({ Procfile: 'web: gunicorn wsgi', 'requirements.txt': 'gunicorn==23.0.0', 'wsgi.py': '' });
  for (const one of [bare, gunicorn]) assert.deepEqual(valueOf(one, 'PORT'), { slot: 'endpoint-port' });
  assert.match(doubtsOf(bare), /PORT/);
  assert.doesNotMatch(doubtsOf(gunicorn), /PORT/);
});

test('a line for the shell runs in one, which turns into the last command', () => {
  const files = { ...manifest({ scripts: { start: 'node a.js' } }), 'a.js': '', 'app.jar': '' };
  const web = (line: string): Proposal => proposed({ ...files, Procfile: `\uFEFF# x\r\nweb: ${line}\r\n` });
  const chained = web('node m.js "a; b" && A="x y" npm start -- --name "$NAME here" -p ${PORT:-80}');
  assert.equal(scriptOf(chained), `node m.js "a; b" && A=x' 'y exec node a.js --name "$NAME"' 'here -p "\${PORT:-80}"`);
  assert.deepEqual(
    [chained.service.path, chained.service.becomes],
    ['Procfile', { path: 'a.js', interpreter: 'node' }],
  );
  assert.match(bindingOf(chained), /PATH = "\{artifact:app\}\/node_modules\/\.bin:/);
  assert.equal(
    scriptOf(web('java $JAVA_OPTS -Dp=$PORT -jar app.jar')),
    'exec java $JAVA_OPTS -Dp="$PORT" -jar app.jar',
  );
  for (const line of ['node a.js | tee log', 'cd sub && node a.js', 'mystery --serve']) {
    assert.deepEqual([scriptOf(web(line)), web(line).service.becomes], [`${line}\nexit`, undefined]);
    assert.match(doubtsOf(web(line)), /Procfile leads to no program/);
  }
  const before = proposed({ ...manifest({ scripts: { prestart: 'node m.js', start: 'node a.js' } }), 'a.js': '' });
  assert.equal(scriptOf(before), 'node m.js && exec node a.js');
});

test('the release line of a Procfile is the release command', () => {
  const files = { Procfile: 'web: node a.js\nrelease: node m.js up\n', 'a.js': '', 'm.js': '' };
  const proposal = proposed(files, STATE);
  const recipe = recipeText(proposal, '');
  assert.match(recipe, /\[release_command\]\npath = "m\.js"\ninterpreter = "node"\nargs = \["up"\]\n/);
  assert.doesNotMatch(withoutMigrations(recipe), /release_command/);
  assert.match(bindingOf(proposal), /transition = "migrate"/);
  assert.match(doubtsOf(proposed(files)), /release: node m\.js up.*only on state/);
});

test('Next.js listens where it is told, and keeps its settings under a command of the user', () => {
  const files = { ...manifest(NEXT), 'pnpm-lock.yaml': '', 'public/index.html': '', 'server.js': '' };
  const usual = proposed(files);
  assert.equal(usual.service.path, 'node_modules/next/dist/bin/next');
  assert.deepEqual(usual.args.slice(-2), ['--port', { slot: 'endpoint-port' }]);
  const own = proposed(files, { start: ['A=1', 'node', 'server.js'] });
  assert.deepEqual([own.service.path, own.service.scratch, own.steps], ['server.js', ['.next/cache'], usual.steps]);
  assert.deepEqual([valueOf(own, 'A'), valueOf(own, 'NODE_ENV')], ['1', 'production']);
});

test('SvelteKit needs its adapter for Node', () => {
  const files = (adapter: string): Files => ({
    ...manifest({ scripts: { build: 'vite build' }, devDependencies: { '@sveltejs/kit': '2', vite: '7' } }),
    'src/app.html': '',
    'svelte.config.js': `import adapter from '@sveltejs/adapter-${adapter}';\nadapter({ out: 'www' })`,
  });
  const node = proposed(files('node'));
  assert.deepEqual([node.service.path, valueOf(node, 'PROTOCOL_HEADER')], ['www/index.js', 'x-forwarded-proto']);
  assert.match(JSON.stringify(proposeAny(factsOf(files('auto')), WISHES)), /adapter-auto.*sv add/);
});

test('Drizzle and Prisma show the database and the release command', () => {
  const drizzle = (config: string, files: Files = { 'drizzle/0000.sql': '' }): Proposal =>
    proposed({
      ...manifest({ ...NEXT, devDependencies: { 'drizzle-kit': '1', '@libsql/client': '1' } }),
      'drizzle.config.ts': config,
      ...files,
    });
  const named = drizzle("dialect: 'sqlite', dbCredentials: { url: process.env.DB_FILE_NAME! }");
  assert.equal(valueOf(named, 'DB_FILE_NAME'), 'file:{state-path:database}');
  assert.deepEqual([named.releaseCommand?.args, named.steps.at(-1)?.id], [['migrate'], 'build']);
  assert.equal(drizzle("dialect: 'sqlite', url: 'file:./db/a.db'").stores[0]?.mount, 'db');
  assert.match(doubtsOf(drizzle("dialect: 'sqlite', url: 'a.db'", {})), /drizzle\/ holds no migration/);
  const server = drizzle("dialect: 'mysql', url: process.env.DATABASE_URL");
  assert.deepEqual([server.stores, server.releaseCommand], [[], undefined]);
  const prisma = proposed({
    ...manifest({ ...NEXT, devDependencies: { prisma: '6' } }),
    'prisma/schema.prisma': 'datasource db {\n  provider = "sqlite"\n  url = "file:./dev.db"\n}',
    'prisma/migrations/1/migration.sql': '',
  });
  assert.equal(prisma.steps.map(({ id }) => id).join(), 'install,generate,build');
  assert.deepEqual([prisma.stores[0]?.mount, prisma.releaseCommand?.args], ['prisma/dev.db', ['migrate', 'deploy']]);
});

test('Go builds each main package that a command names', () => {
  const files = { 'go.mod': 'module a/shop', 'cmd/a/main.go': 'package main', 'cmd/server/main.go': 'package main' };
  assert.equal(stepsOf(proposed(files)), 'go build -trimpath -o out/program ./cmd/server');
  const chosen = proposed(files, { start: ['go', 'run', './cmd/a', '-x'] });
  assert.deepEqual(
    [stepsOf(chosen), chosen.service.path, chosen.args],
    ['go build -trimpath -o out/a ./cmd/a', 'out/a', ['-x']],
  );
  const both = proposed({ ...files, Procfile: 'web: bin/server\nworker: a' });
  assert.deepEqual(
    [both.service.path, both.processes[0]?.program.path, both.steps.length],
    ['out/program', 'out/a', 2],
  );
});

test('Cargo builds the program that cargo run means', () => {
  const files = { 'Cargo.toml': '[package]\nname = "shop"\n', 'Cargo.lock': '', 'src/main.rs': '', 'src/bin/b.rs': '' };
  const usual = proposed(files);
  assert.deepEqual([usual.service.path, usual.steps[0]?.argv[2]], ['out/bin/shop', '--locked']);
  assert.match(doubtsOf(usual), /several programs: shop, b/);
  const chosen = proposed(files, { start: 'cargo run --release --bin b -- serve'.split(' ') });
  assert.deepEqual([chosen.service.path, chosen.args], ['out/bin/b', ['serve']]);
  assert.equal(proposed({ ...files, Procfile: 'web: ./target/release/shop' }).service.path, 'out/bin/shop');
});

test('a generated secret is left to the daemon', () => {
  const secret = { name: 'KEY', value: '', why: '', isSecret: true, isGenerated: true };
  const text = bindingOf({ ...proposed({ 'server.js': '' }), variables: [secret] });
  assert.match(text, /KEY = \{ secret = "KEY" \}[^]*\[secret\.KEY\]\nstored = true\ngenerate = true/);
});
