import assert from 'node:assert/strict';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addProject, projectAt } from './lib/compose-project.ts';
import { makeFleet } from './lib/fleet.ts';
import { promoteWithKeys, withGuardVariable } from './lib/guard.ts';
import { binding, program, RECIPE, visit } from './lib/mail-app.ts';
import { until } from './lib/until.ts';

const SCRUB = `[copy]
neutralise = [
  { what = "addresses", statement = "UPDATE users SET email = 'x'" },
  { what = "admins", statement = "DELETE FROM users WHERE email = 'root'" },
]
`;

test('a build climbs from qa through staging to a guarded production, and data comes down', async (t) => {
  const fleet = await makeFleet(t);
  const mail = await addProject(fleet, 'mail', { 'deployment/idunn/recipe.toml': RECIPE });
  const [staging, qa] = [
    projectAt(fleet, 'mail-staging', mail.repository),
    projectAt(fleet, 'mail-qa', mail.repository),
  ];
  const [root, port] = [join(fleet.work, 'mail'), Number(new URL(fleet.url).port) + 18];
  const fileOf = (name: string): string => join(fleet.directory, `bindings/${name}.toml`);
  await mkdir(root);
  await writeFile(fileOf('mail'), binding(await mail.commit({ 'app/main.mjs': program(1) }), root, port));
  await fleet.daemon();
  await mail.must('up', '--from', '.');
  await visit(mail, 'POST', 'ada@customer.example');
  await visit(mail, 'POST', 'bo@customer.example');
  const ladder = (words: string): Promise<string> => mail.must('ladder', ...words.split(' '));
  const refusal = async (words: string): Promise<string> => {
    const { code, out, err } = await mail.idunn('ladder', ...words.split(' '));
    assert.equal(code, 3, out + err);
    return out + err;
  };
  /** The daemon's own answer, as to a command that checks nothing. */
  async function daemonAnswer(request: { readonly name: string; readonly allowGuarded?: true }): Promise<string> {
    const events = await fleet.client.changeStaging('mail', { action: 'promote', ...request }, t.signal);
    return JSON.stringify(events.ok ? await Array.fromAsync(events.value) : events);
  }

  assert.match(
    await ladder('add staging --accept network'),
    /Production is guarded[^]*IDUNN_ALLOW_GUARDED=1 idunn ladder promote/,
  );
  assert.match(await ladder('add qa --promotes-to staging --accept network'), /idunn ladder promote qa staging/);
  await mail.commit({ 'app/main.mjs': program(2) });
  await mail.must('up', qa.name, '--from', '.');

  await t.test('the order holds', async () => {
    assert.match(await ladder('show'), /qa +mail-qa +\w+ +mail-staging +\w+\n.* mail +\w+ +guarded/);
    assert.match(await refusal('promote qa production'), /hop-skips-rungs[^]*promote qa staging first/);
    assert.match(await daemonAnswer({ name: 'qa', allowGuarded: true }), /hop-skips-rungs/);
    assert.match(await refusal('promote staging qa'), /only towards production/);
    assert.match(await refusal('add staging --promotes-to qa'), /No build would reach production/);
    await ladder('promote qa staging');
    assert.equal((await visit(staging))['id'], (await visit(qa))['id']);
  });

  await t.test('production takes the build only with both keys', async () => {
    const promotion = 'promote staging production';
    assert.match(await refusal(`${promotion} --yes`), /lacks --allow-guarded and IDUNN_ALLOW_GUARDED=1/);
    assert.match(await withGuardVariable(() => refusal(promotion)), /lacks --allow-guarded\./);
    assert.match(await withGuardVariable(() => refusal(`${promotion} --allow-guarded`), 'true'), /lacks IDUNN_ALLOW/);
    assert.match(await ladder(`${promotion} --dry-run --json`), /"refusal": ?"guard-key-missing"/);
    assert.match(await daemonAnswer({ name: 'staging' }), /guard-key-missing/);
    assert.equal((await visit(mail))['version'], 1);
    await promoteWithKeys(mail.must, 'staging');
    assert.equal((await visit(mail))['id'], (await visit(qa))['id']);
  });

  await t.test('a copy counts its rows, and cannot skip the only scrub', async () => {
    await appendFile(fileOf(staging.name), SCRUB);
    await appendFile(fileOf(qa.name), '[copy]\nscrub = false\n');
    assert.match(await refusal('copy production qa'), /copy production staging first/);
    assert.match(await refusal('copy production qa --allow-skip'), /would skip the scrub of staging/);
    assert.match(await refusal('copy production staging'), /idunn up mail-staging --accept unscrubbed:admins/);
    assert.deepEqual((await visit(staging))['users'], []);
    await mail.must('up', staging.name, '--accept', 'unscrubbed:admins');
    assert.match(
      await ladder('copy production staging'),
      /"addresses" changed 2 rows\.\nwarning: .*"admins" changed no row/,
    );
    await ladder('copy staging qa');
    assert.partialDeepStrictEqual(await visit(qa), { users: ['x', 'x'] });
    assert.equal((await visit(staging))['id'], (await visit(mail))['id'], 'staging keeps the promoted build');
  });

  await t.test('a ladder of an earlier release has the guard, until each staging turns it off', async () => {
    const edit = async (change: (text: string) => string): Promise<void> => {
      for (const { name } of [staging, qa]) await writeFile(fileOf(name), change(await readFile(fileOf(name), 'utf8')));
    };
    await edit((text) => text.replace('guard_production = true\n', ''));
    assert.match(await ladder('add qa'), /Production is guarded/);
    await edit((text) => `guard_production = false\n${text}`);
    assert.match(await ladder('add qa'), /Production has no guard/);
    await ladder('add staging');
    assert.match(await ladder('promote qa production --allow-skip'), /skipping staging/);
    await mail.must('down', qa.name);
    assert.match(await ladder('add qa --guard --promotes-to production'), /Production is guarded/);
    assert.match(await mail.must('status', qa.name, '--json'), /"down": ?\{/, 'a stopped staging stays stopped');
    for (const name of ['qa', 'staging'])
      assert.match(await refusal(`promote ${name} production`), /guard-key-missing/);
  });

  await t.test('the stagings get the password that production gets later', async () => {
    const saved = await fleet.client.setPassword('mail', { login: { user: 'guest', password: 'quince jam' } });
    assert.ok(saved.ok, JSON.stringify(saved));
    const statusOf = async (one: typeof qa): Promise<number> => (await fetch(await one.url())).status;
    await until(
      () => statusOf(staging),
      (code) => code === 401,
      { againMs: 250 },
    );
    assert.equal(await statusOf(qa), 503, 'a stopped staging stays stopped');
    await mail.must('up', qa.name);
    assert.equal(await statusOf(qa), 401);
  });

  await t.test('a staging gets a password that is written into production’s binding', async () => {
    const textOf = (name: string): Promise<string> => readFile(fileOf(name), 'utf8');
    const rename = async (from: string, to: string) => (await textOf('mail')).replace(`"${from}"`, `"${to}"`);
    const base = await fleet.client.binding('mail');
    assert.ok(base.ok);
    const edit = { digest: base.value.digest, text: await rename('guest', 'edited'), deploys: false };
    assert.ok((await fleet.client.replaceBinding('mail', edit)).ok);
    assert.match(await textOf(staging.name), /"edited"/);
    await mail.must('restart', 'mail');

    await writeFile(fileOf('mail'), await rename('edited', 'by-hand'));
    await mail.must('restart', 'mail');
    await until(
      () => textOf(staging.name),
      (text) => text.includes('"by-hand"'),
      { againMs: 250 },
    );
  });
});
