import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { lacksRelease, writeReleasedAgent } from './lib/released.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { ask, journal, json } from './lib/world.ts';

const RELEASE = '56900372';
const TOO_OLD = /agent-too-old[^]*idunn machine agent DIRECTORY/;
const ECHO = `import { createServer } from 'node:http';
console.log('echo listens');
createServer((_, answer) => answer.end(String(process.pid))).listen(Number(process.argv[2]), '127.0.0.1');`;
const STATE_AND_TASKS = `[state]\nschema = "spare/1"\nstore = [{ id = "data", kind = "files", path = "data" }]
[[process]]\nid = "worker"\nsettle_ms = 200\ninterpreter = "node"\npath = "main.mjs"\nargs = ["0"]
[[job]]\nid = "nightly"\nschedule = "0 0 29 2 *"\ninterpreter = "node"\npath = "job.mjs"\n`;

test(`the agent of ${RELEASE} under this daemon`, { skip: lacksRelease(RELEASE) }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, folder, succeeds, fails } = raven;
  const [root, targets] = [join(home, 'data/world'), ['ghostlight', 'echo', 'spare']];
  const word = join(home, 'data/word');
  async function dossierOf(target: string) {
    const answer = await fleet.client.inspect(target);
    return (answer.ok ? answer.value.dossier : null) ?? assert.fail(`${target} is not admitted`);
  }
  const urlOf = async (target: string) => `http://127.0.0.1:${(await dossierOf(target)).process?.endpoint?.port}`;
  const write = async (id: string) => json(await urlOf('ghostlight'), '/events', { id, text: id });
  const ids = async () => (await journal(await urlOf('ghostlight'))).map(({ id }) => id);

  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  await raven.place('ghostlight', (text) =>
    text.replace(/^root = .*/m, `root = "${root}"`).replace(/\[route\]\n.*\n/, ''),
  );
  for (const target of ['echo', 'spare']) {
    await addAttended(fleet, {
      target,
      files: { 'main.mjs': ECHO, 'job.mjs': '' },
      recipe: target === 'spare' ? STATE_AND_TASKS : '',
      interpreter: { name: 'node', path: NODE },
      service: `path = "main.mjs"\ninterpreter = "node"\nprotocol = "http"\nargs = [{ slot = "endpoint-port" }]
        required_environment = ["WORD"]`,
      health: 'kind = "http"\npath = "/"',
      binding: `[endpoint]\n[environment]\nWORD = { secret = "word" }\n[secret.word]\nfile = "${word}"\n`,
    });
    await raven.place(target, (text) => (target === 'spare' ? `${text}[state]\nroot = "${root}-spare"\n` : text));
  }
  await raven.add(undefined, () => writeReleasedAgent(folder, RELEASE));
  await raven.grant(targets, []);
  await raven.start();
  for (const path of [root, `${root}-spare`]) await mkdir(path, { recursive: true, mode: 0o700 });
  await writeFile(word, 'open sesame', { mode: 0o600 });
  await succeeds('up', ...targets);

  await t.test('it deploys, rolls back, restarts, verifies, shows logs, runs jobs and removes', async () => {
    await write('one');
    await fleet.commit({ 'NEWS.md': 'A second build\n' });
    for (const command of ['up', 'rollback', 'restart', 'verify']) await succeeds(command, 'ghostlight');
    assert.deepEqual(await ids(), ['one']);
    assert.match(await succeeds('logs', 'echo'), /echo listens/);
    assert.match((await fleet.idunn('doctor')).out, /raven/);
    assert.match((await fleet.idunn('doctor', '--disk')).out, /^raven(?::| could not be measured.* upgrade)/m);
    assert.match((await fleet.idunn('prune', '--machine', 'raven')).err, /too old to prune/);
    await succeeds('job', 'run', 'spare', 'nightly');
    assert.match(await fails('up', 'spare'), /--accept\s+unrehearsed/, 'this agent cannot count the data of a copy');
    await succeeds('up', 'spare', '--accept', 'unrehearsed');
    await succeeds('down', 'spare');
    await succeeds('remove', 'spare', '--confirm', 'spare');
  });

  await t.test('a newer command says how to update the agent', async () => {
    for (const line of [
      'backup ghostlight',
      `restore ghostlight --from ${join(home, 'data/one.tar.gz')}`,
      'exec echo -- true',
      'scale echo 2',
      'key rotate echo',
    ]) {
      assert.match(await fails(...line.split(' ')), TOO_OLD, line);
    }
    const drafted = await fleet.client.draftProject('shop', { machine: 'raven', commit: 'a'.repeat(40) });
    assert.match(JSON.stringify(drafted), TOO_OLD);
    const listed = await fleet.client.releases('echo');
    assert.ok(listed.ok);
    const exported = await fleet.client.exportBuild(listed.value.releases[0]?.build ?? '');
    assert.equal(exported.ok || exported.refusal.code, 'agent-too-old');
  });

  await t.test('so does a newer line in a binding', async () => {
    for (const [target, found, lines] of [
      ['echo', /$/, `[route]\nlisten = { host = "127.0.0.1", port = ${new URL(fleet.url).port} }`],
      ['echo', /\[secret.word\]\n.*/, '# a stored secret'],
      ['echo', /^/, 'replicas = 2\n'],
      ['echo', '[workload]', '$&\ndriver = "systemd"'],
      ['echo', '[source]', '$&\npush = true'],
      ['echo', /$/, `[roots]\nrelease = "${join(home, 'data/large')}"`],
      ['ghostlight', '[state]', '$&\ntransition = "migrate"'],
      ['ghostlight', '[state]', '$&\npostgres = { secret = "postgres" }'],
      ['ghostlight', '[state]', '$&\nbackup_schedule = "0 0 1 1 *"'],
    ] as const) {
      const file = join(fleet.directory, `bindings/${target}.toml`);
      const text = await readFile(file, 'utf8');
      await writeFile(file, text.replace(found, lines));
      const said = await fails('up', target);
      await writeFile(file, text);
      assert.match(said, TOO_OLD, lines);
    }
  });

  await t.test('this version’s agent takes over the folder and the running programs', async () => {
    const running = async () => [await urlOf('ghostlight'), (await ask(await urlOf('echo'), '/')).body];
    const before = await running();
    await succeeds('machine', 'agent', folder);
    await raven.start();
    await raven.grant(targets, ['backups', 'exec']);
    await write('two');
    for (const command of ['verify', 'backup']) await succeeds(command, 'ghostlight');
    assert.equal(await succeeds('exec', 'echo', '--', 'echo', 'inside'), 'inside\n');
    assert.deepEqual(await running(), before);
    await succeeds('up', 'ghostlight', 'echo');
    assert.deepEqual(await ids(), ['one', 'two']);
    await succeeds('remove', 'ghostlight', '--delete-state', '--no-backup', '--confirm', 'ghostlight');
    assert.deepEqual(await readdir(root), []);
  });
});
