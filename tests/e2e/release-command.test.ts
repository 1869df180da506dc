import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

const server = (more = ''): string => `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import './library.mjs';
const count = new DatabaseSync(process.argv[2] + '/app.db').prepare('SELECT count(*) AS runs FROM runs');
${more}
createServer((_, response) => response.end(JSON.stringify({ ...count.get(), pid: process.pid })))
  .listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;
const command = (more = ''): string => `import { DatabaseSync } from 'node:sqlite';
${more}
new DatabaseSync(process.argv[2] + '/app.db').exec('CREATE TABLE IF NOT EXISTS runs (x); INSERT INTO runs VALUES (1)');
`;
const STATELESS = `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
{
  using posts = new DatabaseSync('tmp/posts.db');
  posts.exec('CREATE TABLE posts (x)');
}
createServer((_, response) => response.end()).listen(Number(process.argv[2]), '127.0.0.1');
`;
const FAILS = `console.log('THE CAUSE'); for (let n = 0; n < 150; n++) console.log('frame ' + n); process.exit(1);`;

test('a release command, and what Idunn says when something is amiss', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  const root = join(fleet.work, 'shop');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'shop',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': server(), 'release.mjs': command(FAILS), 'library.mjs': '// one\n' },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{state-root}", "{endpoint-port}"]
protocol = "http"
routed = true
scratch = ["tmp"]`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    recipe: `[[state.store]]
id = "app"
kind = "sqlite"
path = "app.db"

[release_command]
path = "release.mjs"
interpreter = "node"
args = ["{state-root}"]
`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]\nroot = "${root}"\ntransition = "migrate"\n\n[rehearsal]\nnetwork = true\n`,
  });
  const asked = () => json<{ runs: number; pid: number }>(`http://127.0.0.1:${port}`, '/');
  const said = async (code: number, ...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  const failure = async (): Promise<string> => {
    const ran = await fleet.idunn('up', 'shop');
    assert.notEqual(ran.code, 0, ran.out);
    return ran.out + ran.err;
  };

  await t.test('the whole log of a failed rehearsal is kept, also for a target that never served', async () => {
    assert.match(await failure(), /release command.*THE CAUSE.*frame 149.*idunn logs shop --process rehearsal/s);
    assert.match(await said(0, 'logs', 'shop', '--process', 'rehearsal'), /THE CAUSE.*frame 75\n.*frame 149/s);
    await fleet.commit({ 'shop/release.mjs': command(), 'shop/server.mjs': server(FAILS) });
    assert.match(await failure(), /rehearsal-failed.*THE CAUSE.*frame 149.*idunn logs shop --process rehearsal/s);
    assert.match(await said(0, 'logs', 'shop', '--process', 'rehearsal'), /^THE CAUSE.*frame 75\n/s);
  });

  await t.test('it runs in every deployment after a backup, and in no restart or rollback', async () => {
    await fleet.commit({ 'shop/server.mjs': server() });
    await said(0, 'up', 'shop');
    await fleet.commit({ 'shop/library.mjs': '// two\n' });
    const { outcome } = await fleet.up('shop');
    assert.partialDeepStrictEqual(outcome, { outcome: 'admitted', migration: { releaseCommand: true } });
    assert.ok(outcome.migration?.backup && outcome.warnings === undefined);
    for (const word of ['restart', 'rollback']) await said(0, word, 'shop');
    assert.equal((await asked()).runs, 2);
  });

  await t.test('its rehearsal has no network, whatever the binding grants to that of the service', async () => {
    await fleet.commit({ 'shop/release.mjs': command(`await fetch('http://127.0.0.1:${port}/');`) });
    const { code, reason, remedy } = refusalOf((await fleet.up('shop')).outcome);
    assert.match(`${code} ${reason} ${remedy}`, /^migration-rehearsal-failed.*ECONNREFUSED.*idunn exec/s);
  });

  await t.test(
    'a database beside the stores or in a scratch path is asked about, with the lines that make it a store',
    async () => {
      const more = `for (const file of [process.argv[2] + '/queue.db', 'tmp/cache.db']) {
      using other = new DatabaseSync(file);
      other.exec('CREATE TABLE IF NOT EXISTS jobs (x)');
    }`;
      await fleet.commit({ 'shop/release.mjs': command(), 'shop/server.mjs': server(more) });
      const out = await said(5, 'up', 'shop');
      assert.match(out, /outside the stores: \S+\/shop\/queue\.db.*path = "queue\.db"/s);
      assert.match(out, /mount = "tmp\/cache\.db"/);
      await said(0, 'up', 'shop', '--accept', 'no-backup:queue.db', '--accept', 'no-backup:tmp');
    },
  );

  await t.test('so is the database of a target that declares no state', async () => {
    await addAttended(fleet, {
      target: 'blog',
      ...(IS_ROOT && { user: 'news' }),
      files: { 'server.mjs': STATELESS },
      service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}"]
protocol = "http"
routed = true
scratch = ["tmp"]`,
      health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port: port + 1,
    });
    const out = await said(0, 'up', 'blog');
    assert.match(out, /outside the stores: \S+\/tmp\/posts\.db.*mount = "tmp\/posts\.db".*\[state\]/s);
    await said(0, 'down', 'blog');
  });

  await t.test('I2, I9: added files are set aside, and a changed one is not started until it is put back', async () => {
    const tree = (await readFile(`/proc/${(await asked()).pid}/cmdline`, 'utf8')).match(/[^\0]+(?=\/server\.mjs)/)?.[0];
    const library = join(tree ?? assert.fail(), 'library.mjs');
    for (const path of [tree ?? '', library]) await chmod(path, path === library ? 0o644 : 0o755);
    await writeFile(join(tree ?? '', 'cache.pyc'), '');
    assert.match(await said(0, 'restart', 'shop'), /app\/cache\.pyc was added to the sealed release, and moved to/);
    await said(0, 'verify', 'shop');
    await writeFile(library, '// six\n');
    assert.match(await said(3, 'restart', 'shop'), /release-altered.*library\.mjs differs.*idunn down shop/s);
    const status = (text: RegExp) =>
      until(
        async () => (await fleet.idunn('status', 'shop')).out,
        (out) => text.test(out),
      );
    await status(/will not be restarted/);
    process.kill((await asked()).pid, 'SIGKILL');
    await status(/has ended, and is not restarted/);
    await writeFile(library, '// two\n');
    await said(0, 'restart', 'shop');
    assert.equal((await asked()).runs, 3);
    await writeFile(join(tree ?? '', 'upload.png'), '');
    process.kill((await asked()).pid, 'SIGKILL');
    await status(/release-files-added.*upload\.png was added to the sealed release, and moved to/s);
  });

  await t.test('the whole log of a failed build step is kept', async () => {
    await fleet.edit('deployment/idunn/recipe.toml', (text) =>
      text.replace(/^argv = .*$/m, `argv = ["node", "-e", ${JSON.stringify(FAILS)}]`),
    );
    const { out, err } = await fleet.idunn('up', 'ghostlight');
    assert.match(out + err, /step-failed.*THE CAUSE.*frame 149.*idunn logs ghostlight --process build/s);
    assert.match(await said(0, 'logs', 'ghostlight', '--process', 'build'), /^THE CAUSE.*frame 75\n/s);
    assert.doesNotMatch(await said(0, 'logs', 'shop'), /frame|ECONNREFUSED/);
  });
});
