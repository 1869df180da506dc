import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Problem, ServiceDraft } from '@idunn/client';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { IS_ROOT } from './lib/users.ts';

const poster = (fleet: Fleet) => (path: string, body: unknown) =>
  new Promise<ServiceDraft & Partial<Pick<Problem, 'refusal'>>>((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    request({ socketPath: join(fleet.runtime, 'operator.sock'), path, method: 'POST', headers }, (answer) =>
      resolve(json(answer) as Promise<ServiceDraft>),
    )
      .on('error', reject)
      .end(JSON.stringify(body));
  });

test('a repository without a recipe is drafted, added and deployed, and its own recipe takes over', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const post = poster(fleet);
  const origin = join(fleet.work, 'my søurce');
  const commit = async (files: Record<string, string>) => {
    for (const [name, text] of Object.entries(files)) {
      await mkdir(dirname(join(origin, name)), { recursive: true });
      await writeFile(join(origin, name), text);
    }
    commitAll(origin, 'Files');
  };
  await mkdir(origin);
  git(origin, 'init', '--quiet', '--initial-branch=trunk');
  await commit({ 'site/public/index.html': 'one', 'api/app.py': 'import sqlite3\n' });

  const api = { origin, directory: 'api', start: ['python3', 'app.py', '{port}', '{state}'], target: 'taken' };
  await mkdir(join(fleet.directory, 'data/taken/theirs'), { recursive: true });
  const barred = await post('/v1/services/draft', { ...api, settings: { A: '"] user = "root"' } });
  assert.equal(/^user = "idunn-taken-/m.test(barred.binding.text), IS_ROOT);
  assert.deepEqual(barred.faults, []);
  assert.match(barred.obstacles[0]?.reason ?? '', /data\/taken is there already/);
  for (const wrong of [
    { port: 80 },
    { directory: '../x' },
    { user: 'root' },
    { image: { allowRoot: true } },
    { settings: { A: 'a\n[workload]' } },
  ]) {
    assert.equal((await post('/v1/services/draft', { ...api, ...wrong })).refusal?.code, 'request-invalid');
  }

  const wishes = { origin, directory: 'site', port: Number(new URL(fleet.url).port) + 1 };
  const add = async (asked: object) =>
    (await post('/v1/services', { wishes: asked, digest: (await post('/v1/services/draft', asked)).digest })).refusal;
  const deleted = async (target: string) =>
    (await post('/v1/services/delete', { target })).refusal?.reason ?? 'deleted';
  const draft = await post('/v1/services/draft', wishes);
  assert.deepEqual([draft.target, draft.ref, draft.recipe.committed], ['site', 'refs/heads/trunk', false]);
  assert.equal((await post('/v1/services', { wishes, digest: 'another' })).refusal?.code, 'service-draft-changed');
  const [early, late] = ['early', 'late'].map((target) => ({ origin, directory: 'site', target }));
  const { digest } = await post('/v1/services/draft', late);
  assert.equal(await add({ ...early }), undefined);
  assert.equal((await post('/v1/services', { wishes: late, digest })).refusal, undefined, 'it gets the next free port');
  const mistaken = { ...wishes, port: wishes.port + 1 };
  assert.equal(await add(mistaken), undefined);
  const written = await readFile(draft.binding.path, 'utf8');
  await writeFile(draft.binding.path, `${written}# Edited.\n`);
  assert.equal((await add(wishes))?.code, 'target-name-taken', 'a binding that somebody edited stays');
  assert.match(await deleted('site'), /settings were changed/);
  await writeFile(draft.binding.path, written);
  assert.equal(await add(wishes), undefined, 'a guess that never served is replaced');
  assert.equal(await readFile(draft.binding.path, 'utf8'), draft.binding.text);
  const other = { origin, directory: 'site', port: mistaken.port, target: 'taken' };
  assert.equal(await add(other), undefined);
  const again = await post('/v1/services/draft', api);
  assert.match(again.obstacles[0]?.reason ?? '', /data\/taken is there already/, 'adding again adopts no data');
  assert.equal(await deleted('taken'), 'deleted');
  assert.equal(existsSync(join(fleet.directory, 'bindings/taken.toml')), false);
  assert.ok(existsSync(join(fleet.directory, 'data/taken/theirs')), 'what it was never granted stays');
  assert.equal(await add(other), undefined);
  assert.equal((await fleet.idunn('remove', 'taken', '--confirm', 'taken')).code, 0);
  assert.equal(await deleted('taken'), 'deleted', 'a deletion that was cut off after the removal can be repeated');
  assert.match(await deleted('ghostlight'), /not added in the page/);
  // Root would create users on this machine.
  if (!IS_ROOT) {
    const own = { ...api, target: 'own' };
    assert.equal(await add(own), undefined);
    await writeFile(join(fleet.directory, 'data/own/left-by-a-failed-start'), '');
    assert.equal(await add({ ...own, health: '/up' }), undefined, 'a state that was granted stays granted');
  }
  assert.match((await fleet.idunn('history', 'site')).out, /(?:user|login):\w+.*granted|granted.*(?:user|login):\w+/);

  assert.equal((await fleet.up('site')).code, 0);
  assert.equal(await (await fetch(`http://127.0.0.1:${wishes.port}`)).text(), 'one');
  assert.equal((await add(mistaken))?.code, 'target-name-taken', 'a binding that has served stays');
  assert.match(await deleted('site'), /has been live/);
  const anew = await post('/v1/targets/site/servers/use', { operationId: 'op-anew' });
  assert.match(anew.refusal?.reason ?? '', /waits for no first database/);
  const { difference } = JSON.parse((await fleet.idunn('plan', 'site', '--json')).out);
  assert.equal(
    JSON.parse((await fleet.idunn('inspect', difference.release, '--json')).out).sitePlan.source.origin,
    origin,
  );
  const verified = await fleet.idunn('verify', 'site', '--source', '--json');
  assert.equal(verified.code, 0, verified.out);
  assert.match(verified.out, /the recipe came from the binding/);

  await commit({ [draft.recipe.path]: draft.recipe.text });
  assert.match((await fleet.idunn('plan', 'site', '--json')).out, /"recipePath": ?"site\/deployment/);
});

test('the draft has the recipe and the doubts of idunn init', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const app = {
    'app.py': 'import os, sqlite3\nsqlite3.connect(os.environ.get("DATABASE_PATH", "app.db"))\nos.environ["PORT"]\n',
    'migrate.py': '',
    'worker.py': '',
  };
  async function both(name: string, files: Record<string, string>) {
    const origin = join(fleet.work, name);
    await mkdir(origin);
    git(origin, 'init', '--quiet', '--initial-branch=trunk');
    for (const [file, text] of Object.entries(files)) await writeFile(join(origin, file), text);
    commitAll(origin, 'Files');
    const draft = await poster(fleet)('/v1/services/draft', { origin });
    const init: { files: { path: string; text: string }[]; doubts: { what: string }[] } = JSON.parse(
      (await fleet.idunn('init', '--repository', origin, '--print', '--json')).out,
    );
    return { draft, init };
  }
  const web = 'services:\n  web: { build: ., command: python3 app.py, ports: ["8000:8000"] }\n';
  const scripts = { dokku: { predeploy: 'python3 migrate.py' } };
  for (const [name, files] of Object.entries({
    procfile: { Procfile: 'web: python3 app.py\nrelease: python3 migrate.py\nworker: python3 worker.py\n' },
    dokku: { 'app.json': JSON.stringify({ scripts, cron: [{ command: 'python3 worker.py' }] }) },
    compose: { 'compose.yml': `${web}  worker: { build: ., command: python3 worker.py, privileged: true }\n` },
  })) {
    const { draft, init } = await both(name, { ...app, ...files });
    assert.equal(draft.recipe.text, init.files.find(({ path }) => path.endsWith('/recipe.toml'))?.text, name);
    assert.deepEqual(draft.faults, []);
    const unsaid = init.doubts.filter(({ what }) => !draft.doubts.some((one) => one.what.endsWith(what)));
    assert.deepEqual(unsaid, [], name);
    const shown = (what: string) => draft.grants.find((one) => one.what === what)?.value;
    assert.equal(
      shown('Migration'),
      draft.recipe.text.includes('[release_command]') ? 'python3 migrate.py' : undefined,
    );
    assert.equal(shown('Workers'), draft.recipe.text.includes('[[process]]') ? 'worker: python3 worker.py' : undefined);
  }
});
