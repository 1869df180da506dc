import assert from 'node:assert/strict';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

const OPEN = `import { DatabaseSync } from 'node:sqlite';
const db = new DatabaseSync(process.argv[2] + '/app.db', { timeout: 5000 });
db.exec('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS steps (n); CREATE TABLE IF NOT EXISTS visits (n)');
`;
const server = (version: number): string => `${OPEN}import { createServer } from 'node:http';
createServer((request, response) => {
  if (request.method === 'POST') db.exec('INSERT INTO visits VALUES (1)');
  response.end(JSON.stringify({ version: ${version}, ...db.prepare('SELECT count(*) AS steps FROM steps').get() }));
}).listen(Number(process.argv[3]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;
/** Applies the steps that the database lacks. It exits without a checkpoint, so its writes stay in the log. */
const migrator = (steps: number, more = ''): string => `${OPEN}import { writeFileSync } from 'node:fs';
for (let n = db.prepare('SELECT count(*) AS n FROM steps').get().n; n < ${steps}; n++)
  db.exec('INSERT INTO steps VALUES (1)');
${more}
process.exit(0);
`;

for (const [writers, line] of [
  ['one writer', ''],
  ['shared writers', 'shared_writers = true\n'],
]) {
  test(`${writers}: a release command runs only if it changes the copy`, { skip: needsGroups }, async (t) => {
    const fleet = await makeFleet(t);
    await fleet.daemon();
    const [port, root] = [Number(new URL(fleet.url).port) + 18, join(fleet.work, 'shop')];
    await mkdir(root);
    await addAttended(fleet, {
      target: 'shop',
      ...(IS_ROOT && { user: 'irc' }),
      files: { 'server.mjs': server(0), 'release.mjs': migrator(1) },
      service: `path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}", "{endpoint-port}"]
protocol = "http"\nrouted = true`,
      health: 'kind = "http"\npath = "/"',
      recipe: `[[state.store]]\nid = "app"\nkind = "sqlite"\npath = "app.db"
[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"
[release_command]\npath = "release.mjs"\ninterpreter = "node"\nargs = ["{state-root}"]\nskip_if_unchanged = true\n`,
      interpreter: { name: 'node', path: realpathSync(process.execPath) },
      port,
      binding: `[state]\nroot = "${root}"\nbackup_schedule = false\ntransition = "migrate"\n${line}`,
    });
    let version = 0;
    /** Deploys a new version, and says what happened to the live data. */
    async function up(command: string) {
      await fleet.commit({ 'shop/server.mjs': server(++version), 'shop/release.mjs': command });
      const { outcome } = await fleet.up('shop');
      assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
      const served = await json<{ version: number; steps: number }>(`http://127.0.0.1:${port}`, '/');
      assert.equal(served.version, version);
      return {
        steps: served.steps,
        ran: outcome.migration?.tookMs !== null,
        backup: outcome.migration?.backup !== null,
      };
    }
    assert.equal((await fleet.up('shop')).code, 0);
    assert.deepEqual(await up(migrator(2)), { steps: 2, ran: true, backup: true });
    await fetch(`http://127.0.0.1:${port}/`, { method: 'POST' });
    assert.deepEqual(await up(migrator(2)), { steps: 2, ran: false, backup: false });
    assert.deepEqual((await up(migrator(2, `writeFileSync(process.argv[2] + '/uploads/made', '');`))).ran, true);
    assert.ok(existsSync(join(root, 'uploads/made')));

    await fleet.commit({ 'shop/release.mjs': migrator(2) });
    const { code, out } = await fleet.idunn('up', 'shop');
    assert.deepEqual([code, /changed nothing on a copy/.test(out)], [0, true], out);
    assert.equal((await fleet.idunn('rollback', 'shop')).code, 0);

    const listed = await fleet.client.backups('shop');
    const before = listed.ok ? listed.value.backups.at(-2)?.file : undefined;
    assert.match((await fleet.idunn('restore', 'shop', '--from', before ?? '')).out, /To migrate it, run/);
    assert.deepEqual(await up(migrator(2)), { steps: 2, ran: true, backup: true });

    const file = join(fleet.directory, 'bindings/shop.toml');
    await writeFile(file, (await readFile(file, 'utf8')).replace('[state]\n', '$&backup_on_deploy = true\n'));
    assert.deepEqual(await up(migrator(2)), { steps: 2, ran: true, backup: true });
  });
}
