import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, rebootHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files, inEngine } from './lib/compose-project.ts';
import { fetchIn, rowsSeenBy, SHARING, shop, store, write } from './lib/linked-projects.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

test('an app uses the database of a second project, over a network that both name', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const [db, app] = [
    await addProject(fleet, 'store', store('one')),
    await addProject(fleet, 'shop', shop(write('first'))),
  ];
  await db.must('up', 'store', '--yes', '--allow-root', '--website', 'none');
  const before = (await db.containers())['database'];

  await t.test('one grant shares it, and the database keeps running', async () => {
    const refused = await app.idunn('up', 'shop', '--yes', '--allow-root');
    assert.match(refused.err + refused.out, /--grant shared-network:backend/);
    const output = await app.must('up', 'shop', ...SHARING);
    assert.match(output, /store now shares the network backend/);
    assert.match(output, /A backup, a restore or an undo of shop leaves out the data of store/);
    assert.match(output, /The volume rows is also named by store/);
    assert.equal(await rowsSeenBy(app), 'first');
    assert.equal((await db.containers())['database']?.startedAt, before?.startedAt);
    assert.match(await app.must('graph', 'shop'), /needs +store, over the network backend .* Ready/);
  });

  await t.test('C2: a broken upgrade is stopped on a copy of both, and a good one has no pause', async () => {
    await app.commit(shop(`${write('broken')}; exit 7`));
    assert.match((await app.idunn('up', 'shop')).out, /rehearsal of shop failed: web exited with code 7/);
    await app.commit(shop(write('second')));
    assert.doesNotMatch(await app.must('up', 'shop'), /not rehearsed|wait(?:ed)? because/);
    await app.drained();
    assert.equal(await rowsSeenBy(app), 'first second');
  });

  await t.test('the database keeps its address in a deployment, and in a rollback to before the grant', async () => {
    const [{ database }, { web }] = [await db.containers(), await app.containers()];
    await db.must('rollback', 'store');
    assert.equal(await rowsSeenBy(app), 'first second');
    await db.commit(store('two'));
    await db.must('up', 'store');
    assert.deepEqual((await db.containers())['database']?.addresses, database?.addresses);
    assert.equal(await rowsSeenBy(app), 'first second');
    assert.equal((await app.containers())['web']?.startedAt, web?.startedAt);
  });

  await t.test('after a reboot, the app starts after the database', async () => {
    await rebootHost([fleet.runtime]);
    await fleet.daemon();
    await until(
      () => rowsSeenBy(app),
      (rows) => rows === 'first second second',
      { againMs: 500 },
    );
    const [{ database }, { web }] = [await db.containers(), await app.containers()];
    assert.ok(Date.parse(database?.startedAt ?? '') < Date.parse(web?.startedAt ?? ''));
  });

  await t.test('each replica of the app is in the network', async () => {
    await app.must('scale', 'shop', 'web=2');
    assert.match(await rowsSeenBy(app), /^first second second second/);
    assert.equal((await docker('ps', '--format={{.Networks}}')).match(/idunnshared_/g)?.length, 3);
  });

  await t.test('a version that breaks the live one in the other project’s data needs consent', async () => {
    const isNotMigrated = '! busybox wget -qO- http://database/cgi-bin/add | busybox grep migrated || exit 7';
    await app.must('scale', 'shop', 'web=1');
    await app.commit(shop(isNotMigrated));
    await app.must('up', 'shop');
    await app.commit(shop(write('migrated')));
    const asked = await app.idunn('up', 'shop', '--yes');
    assert.match(asked.err + asked.out, /--accept\s+no-undo:store/);
    assert.doesNotMatch(await rowsSeenBy(app), /migrated/);
    await app.must('up', 'shop', '--accept', 'no-undo:store');
    assert.match(await rowsSeenBy(app), /^first second.* migrated$/);
  });

  await t.test('a needed project is not removed, and the network goes with the last one', async () => {
    const refused = await db.idunn('remove', 'store', '--confirm', 'store');
    assert.match(refused.err + refused.out, /store is needed by shop/);
    await db.must('down', 'store');
    await db.must('up', 'store');
    assert.match(await rowsSeenBy(app), /^first second/);
    await app.must('down', 'shop');
    assert.match(await docker('network', 'ls'), /idunnshared_/);
    await db.must('down', 'store');
    await until(
      () => inEngine(fleet, 'network'),
      (networks) => networks.length === 0,
    );
  });
});

const site = (ports: string): Files => ({
  'compose.yaml': `services:
  web:
    image: busybox
    init: true
    ports: [${ports}]
    command:
      - sh
      - -c
      - |
        mkdir /a /b; echo site > /a/index.html; echo port > /b/index.html
        busybox httpd -p 81 -h /b; exec busybox httpd -f -p 80 -h /a
`,
});

test('a link leads to a website and to a published port on the loopback, and replaces no container', {
  skip,
}, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const api = await addProject(fleet, 'api', site('"8080:80", "127.0.0.1:8181:81"'));
  const app = await addProject(fleet, 'app', site('"8090:80"'));
  await api.must('up', 'api', '--yes', '--allow-root', '--website', 'web:80', '--plain-ports');
  await app.firstUp();
  const { web } = await app.containers();

  await app.must('up', 'app', '--link', 'api:80', '--link', 'stats=api:8181');
  assert.equal(await fetchIn(app, 'web', 'http://api'), 'site');
  assert.equal(await fetchIn(app, 'web', 'http://stats:8181'), 'port');
  assert.equal((await app.containers())['web']?.startedAt, web?.startedAt);
  const cycle = await api.idunn('up', 'api', '--link', 'app');
  assert.match(cycle.err + cycle.out, /app already needs api/);

  await app.must('up', 'app', '--unlink', 'api', '--unlink', 'stats');
  assert.doesNotMatch(await docker('ps', '--all'), /\.link/);
});

test('projects offer and need a typed capability, are ordered, and conflict', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const index = await addProject(fleet, 'index', site('"8080:80"'));
  const app = await addProject(fleet, 'app', site('"8090:80"'));
  await index.firstUp();
  await app.firstUp();
  async function edit(name: string, change: (text: string) => string): Promise<void> {
    const file = join(fleet.directory, `bindings/${name}.toml`);
    await writeFile(file, change(await readFile(file, 'utf8')));
  }
  async function refusalOf(...words: readonly string[]): Promise<string> {
    const { code, out, err } = await app.idunn(...words);
    assert.notEqual(code, 0, out + err);
    return out + err;
  }

  await t.test('the containers get the provider’s address and credential, and reach it', async () => {
    const offer = `[[compose.capability]]\nname = "search"\nschema = "search/2"
[[credential]]\ncapability = "search"\nsecret = "key"\ntargets = ["app"]\n[secret.key]\nstored = true\ngenerate = true`;
    const need = `[[compose.dependency]]\nkind = "bootstrap"\ncapability = "search"\nschema = "search/2"
[environment]
URL = "http://{dependency-host:search}:{dependency-port:search}"
KEY = "key-{dependency-secret:search}"`;
    await edit('index', (text) => `${text}\n${offer}\n`);
    await edit('app', (text) => `${text.replace('[environment]', '')}\n${need}\n`);
    await app.commit({
      'compose.override.yaml': 'services: { web: { environment: ["URL=${URL:?}", "KEY=${KEY:?}"] } }',
    });
    assert.match(await refusalOf('up', 'app'), /index, which does not provide search[^]*newer commit or binding/);
    await app.must('up', 'app', 'index');
    await app.drained();
    const inApp = async (script: string) =>
      docker('exec', (await app.containers())['web']?.id ?? '', 'sh', '-c', script);
    assert.match(await inApp('busybox wget -qO- "$URL"; echo "$KEY"'), /^site\nkey-\S{16}/);
    assert.match(await app.must('graph', 'app', '--signed'), /live version Ready; index is Ready/);
  });

  await t.test('the provider may not drop the schema', async () => {
    await edit('index', (text) => text.replace('"search/2"', '"search/3"'));
    assert.match(await refusalOf('up', 'index'), /is needed for search\/2 by app/);
  });

  await t.test('an order holds in a group, and a conflict keeps a project down', async () => {
    await edit('index', (text) => text.replace('"search/3"', '"search/2"'));
    await edit('index', (text) => text.replace('[compose]', '$&\nordering.after = ["app"]'));
    assert.match(await refusalOf('up', 'app', 'index'), /dependency-cycle/);
    await edit('index', (text) => text.replace('ordering.after', 'conflicts'));
    assert.match(await refusalOf('up', 'index'), /index → conflicts with app/);
  });
});
