import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Preview, PreviewList } from '@idunn/client';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { followGuide, readerHomes } from './lib/guide.ts';
import { sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { addSite } from './lib/static-site.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const skip = (!IS_ROOT && 'previews need root') || needsGroups;

test('the guide to previews does what it says', { skip }, async (t) => {
  const reader = await (await readerHomes(t))();
  await followGuide('node-sqlite', reader);
  const binding = await readFile(join(reader.fleet, 'bindings/todos.toml'), 'utf8');
  let password = '';
  await followGuide('previews', reader, {
    from: '## A service with a recipe',
    replace: {
      '8100': /listen = .*port = (\d+)/.exec(binding)?.[1] ?? '',
      'idunn preview': `idunn --fleet ${reader.fleet} preview`,
    },
    fill: (word) => word.replace('PASSWORD', password),
    after: async (_, said) => void (password = /with the password (\S+)/.exec(said)?.[1] ?? password),
  });
});

/** Answers its version and its rows. `/add` and the argument `seed` each write a row. */
const app = (version: string): string => `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const db = new DatabaseSync(process.env.DB);
db.exec('CREATE TABLE IF NOT EXISTS rows (name TEXT)');
const add = (name) => db.prepare('INSERT INTO rows VALUES (?)').run(name);
if (process.argv[2] === 'seed') add('seed');
else createServer((request, response) => {
  if (request.url === '/add') add('added');
  response.end(['${version}', ...db.prepare('SELECT name FROM rows').all().map((row) => row.name)].join());
}).listen(Number(process.env.PORT), '127.0.0.1');
`;

test('previews come, change and go with their branches', { skip: skip || NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  const ports = sitePorts(fleet);
  const pebble = await startPebble(t, ports);
  const root = await pebble.root();
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await mkdir(join(fleet.work, 'shop'));
  await addAttended(fleet, {
    target: 'shop',
    user: 'irc',
    files: { 'app.mjs': app('main') },
    service:
      'path = "app.mjs"\ninterpreter = "node"\nrequired_environment = ["PORT", "DB"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    recipe: '[[state.store]]\nid = "db"\nkind = "sqlite"\npath = "app.db"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: ports.tlsPort,
    route: `names = ["shop.example.org"]\nredirect = { port = ${ports.httpPort} }\ntls = { acme = true }
internal = { port = ${ports.tlsPort - 2} }`,
    binding: `[state]\nroot = "${fleet.work}/shop"\n[environment]\nPORT = "{endpoint-port}"\nDB = "{state-path:db}"
KEY = { secret = "key", always = true }\n[secret.key]\nstored = true\ngenerate = true
[link]\nself = { service = "shop", port = 80, wait = false }\n`,
  });
  const file = join(fleet.directory, 'bindings/shop.toml');
  const plain = (await readFile(file, 'utf8')).replace('[source]\n', '[source]\npoll = "1s"\n');
  const allow = (domain: string) =>
    writeFile(
      file,
      `${plain}[previews]\ndomain = "${domain}"\nbranches = ["fix/*"]\nmax = 2\nseed = ["node", "app.mjs", "seed"]\n`,
    );
  await fleet.daemon();
  assert.equal((await fleet.up('shop')).code, 0);

  async function preview(expected: number, ...words: readonly string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn('preview', ...words, '--service', 'shop');
    assert.equal(code, expected, out + err);
    return out + err;
  }
  async function list(): Promise<PreviewList> {
    const listed = await fleet.client.previews('shop');
    assert.ok(listed.ok, JSON.stringify(listed));
    return listed.value;
  }
  async function push(ref: string, text: string): Promise<string> {
    git(fleet.repository, 'switch', '--quiet', '--detach', 'main');
    const commit = await fleet.commit({ 'shop/app.mjs': text });
    git(fleet.repository, 'update-ref', ref, commit);
    return commit;
  }
  const settled = async (commit: string): Promise<Preview> => {
    const find = ({ previews }: PreviewList) =>
      previews.find((one) => one.commit === commit && one.state !== 'deploying');
    return find(await until(list, (now) => find(now) !== undefined, { limitMs: 120_000 })) as Preview;
  };
  async function page({ url }: Preview, hasLogin = true): Promise<string | number> {
    const [{ hostname }, { login }] = [new URL(url), await list()];
    const ask = () =>
      visit(fleet, hostname, root, hostname, hasLogin ? `${login?.user}:${login?.password}` : undefined);
    const answer = await until(
      () => ask().catch(() => null),
      (got) => got !== null,
    );
    return answer?.status === 200 ? answer.body : (answer?.status ?? 0);
  }
  const accounts = (): string[] =>
    ['/etc/passwd', '/etc/group'].flatMap((one) => readFileSync(one, 'utf8').split('\n'));
  // An interrupted run may have left users on this machine.
  const earlier = new Set(accounts());
  /** Every file, user and certificate that has the name of a preview. */
  function leftovers(name: string): string[] {
    const files = spawnSync('find', [fleet.work, '-name', `*${name}*`], { encoding: 'utf8' }).stdout;
    const users = accounts().filter((line) => line.startsWith(`idunn-${name.slice(0, 17)}`) && !earlier.has(line));
    return [...files.split('\n').filter(Boolean), ...users];
  }

  await t.test('a refusal says what to do', async () => {
    await push('refs/heads/fix/old', app('old'));
    assert.match(await preview(3, 'up', 'fix/old'), /allows no previews[^]*\[previews\]/);
    await allow('previews.example.org');
    assert.match(await preview(3, 'up', 'fix/old'), /cookies of shop.example.org[^]*same_site/);
    await allow('previews.example');
    assert.match(await preview(3, 'up', 'fix/odl'), /has no branch fix\/odl/);
    assert.match(await preview(3, 'down', 'fix/old'), /has no preview of fix\/old/);
  });

  const BRANCH = "fix/it's-Größe;$(id)";
  let own: Preview;
  await t.test('a push makes a seeded preview behind HTTPS and a password, and the next keeps its data', async () => {
    own = await settled(await push(`refs/heads/${BRANCH}`, app('one')));
    assert.deepEqual([own.state, own.branch, own.failure], ['live', BRANCH, null]);
    assert.deepEqual([await page(own, false), await page(own)], [401, 'one,seed']);
    assert.equal((await fleet.idunn('exec', own.target, '--with-lease', '--', 'node', 'app.mjs', 'seed')).code, 0);
    assert.equal(await page(await settled(await push(`refs/heads/${BRANCH}`, app('two')))), 'two,seed,seed');
    assert.deepEqual((await list()).previews.length, 1, 'a branch from before gets none without a push');
    assert.match((await fleet.idunn('status')).out, /shop has 1 preview: idunn preview list/);
    assert.ok(leftovers(own.target).length > 3);
  });

  await t.test('a broken commit fails, and the last good one serves on', async () => {
    const broken = await settled(await push(`refs/heads/${BRANCH}`, 'throw new Error("broken on purpose")'));
    assert.deepEqual([broken.state, await page(broken)], ['failed', 'two,seed,seed']);
    assert.match(await preview(1, 'up', BRANCH), /broken on purpose[^]*still serves/);
  });

  await t.test('a reset outlasts the daemon, and keeps the certificate', async () => {
    const commit = await push(`refs/heads/${BRANCH}`, app('three'));
    const issued = await settled(commit).then(() => pebble.issued());
    await preview(4, 'reset', BRANCH, '--detach');
    await until(list, ({ previews }) => previews[0]?.step?.startsWith('Deploying') === true);
    const version = await fleet.client.version();
    assert.ok(version.ok);
    process.kill(version.value.pid, 'SIGKILL');
    await fleet.daemon();
    assert.deepEqual([await page(await settled(commit)), pebble.issued()], ['three,seed', issued]);
  });

  await t.test('a pull request runs only the commit that the operator names', async () => {
    const read = await push('refs/pull/7/head', app('read'));
    assert.match(await preview(3, 'up', '--pull', '7'), new RegExp(`--commit ${read}`));
    await preview(3, 'up', '--pull', '7', '--commit', read.slice(0, 12));
    const unread = await fleet.commit({ 'shop/app.mjs': app('unread') });
    git(fleet.repository, 'update-ref', 'refs/pull/7/head', unread);
    await preview(0, 'up', '--pull', '7', '--commit', read);
    const pull = await settled(read);
    assert.notEqual((await fleet.up(pull.target, '--ref', unread)).code, 0);
    assert.equal(await page(pull), 'read,seed');
  });

  await t.test('a branch waits for room, and a removal leaves nothing', async () => {
    const waiting = await push('refs/heads/fix/old', app('waited'));
    await until(list, ({ warnings }) => /must wait for room: fix\/old/.test(warnings.join()));
    assert.match(await preview(3, 'up', 'fix/old'), /previews.max/);
    git(fleet.repository, 'update-ref', '-d', `refs/heads/${BRANCH}`);
    assert.equal(await page(await settled(waiting)), 'waited,seed');
    await until(list, ({ previews }) => previews.length === 2);
    assert.deepEqual(leftovers(own.target), []);
    assert.match(await preview(0, 'down', '--pull', '7'), /Removed shop-pr-7-/);
    await appendFile(file, 'max_age = "1s"\n');
    await until(list, ({ previews }) => previews.length === 0);
    assert.deepEqual([...leftovers('shop-pr-7'), ...leftovers('shop-fix')], []);
    assert.equal((await visit(fleet, 'shop.example.org', root)).body, 'main');
  });

  await t.test('a removal of the service names its previews', async () => {
    await allow('previews.example');
    await preview(0, 'up', 'fix/old');
    assert.deepEqual((await list()).warnings, []);
    assert.equal((await fleet.idunn('secret', 'set', 'shop', 'previews.password', '--generate')).code, 0);
    assert.match((await list()).warnings.join(), /fix\/old keeps its earlier password/);
    const nameless = (await readFile(file, 'utf8')).replace(/^(?:names|redirect|tls) = .*\n/gm, '');
    await writeFile(file, `${nameless}listen = { port = ${ports.tlsPort} }\n`);
    assert.match((await list()).warnings.join(), /shop answers for every name/);
    await allow('previews.example');
    const { code, out, err } = await fleet.idunn('remove', 'shop', '--confirm', 'shop', '--no-backup');
    assert.deepEqual([code, /Its previews stay/.test(out)], [0, true], out + err);
    assert.equal((await list()).login, null);
    await preview(0, 'down', 'fix/old');
    assert.deepEqual(leftovers('shop-fix'), []);
  });

  await t.test('a static site has previews too', async () => {
    await addSite(
      fleet,
      'docs',
      `listen = { port = ${ports.tlsPort - 1} }
[previews]
domain = "docs.example"\nlisten = { port = ${ports.tlsPort} }`,
    );
    git(join(fleet.work, 'docs'), 'branch', 'draft');
    const { code, out, err } = await fleet.idunn('preview', 'up', 'draft', '--service', 'docs', '--json');
    assert.equal(code, 0, out + err);
    const {
      previews: [site],
      login,
    } = JSON.parse(out) as PreviewList;
    const { hostname } = new URL(site?.url ?? '');
    await until(
      () => visit(fleet, hostname, root, hostname, `preview:${login?.password}`).catch(() => null),
      (got) => got?.body === 'docs',
    );
    assert.equal((await fleet.idunn('preview', 'down', 'draft', '--service', 'docs')).code, 0);
    assert.deepEqual(leftovers('docs-draft'), []);
  });
});
