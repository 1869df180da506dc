import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Answer } from '@idunn/client';
import { addAttended } from './lib/attended.ts';
import { type Fleet, refusalOf } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { EDITS_UPLOADS, Migrating } from './lib/migrations.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { makeRelay } from './lib/relay.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { piped } from './lib/secrets.ts';
import { until } from './lib/until.ts';
import { journal, json } from './lib/world.ts';

const must = <T>(answer: Answer<T>): T => (answer.ok ? answer.value : assert.fail(answer.refusal.reason));

async function urlOf(fleet: Fleet, target: string): Promise<string> {
  const endpoint = must(await fleet.client.inspect(target)).dossier?.process?.endpoint;
  return `http://${endpoint?.host}:${endpoint?.port}`;
}

const machineStateOf = async (fleet: Fleet, target: string) =>
  must(await fleet.client.status()).targets.find((one) => one.target === target)?.machine?.state;

/** Ghostlight without a route, with its state on raven. The agent is attached, and has no power at all. */
async function ghostlightOnRaven(t: TestContext) {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home } = raven;
  const root = join(home, 'data/world');
  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  await raven.place('ghostlight', (text) =>
    text.replace(/^root = .*/m, `root = "${root}"\nbackup_schedule = false`).replace(/\[route\]\n.*\n/, ''),
  );
  const relay = makeRelay(t);
  await raven.add(relay.via);
  await raven.grant(['ghostlight'], []);
  await raven.start();
  await mkdir(dirname(root), { mode: 0o755 });
  await mkdir(root, { mode: 0o700 });
  return {
    ...raven,
    root,
    relay,
    write: async (id: string, text = id) => json(await urlOf(fleet, 'ghostlight'), '/events', { id, text }),
    ids: async () => (await journal(await urlOf(fleet, 'ghostlight'))).map(({ id }) => id),
    backups: async () => must(await fleet.client.backups('ghostlight')).backups,
    setState: (lines: string) =>
      fleet.bind((text) => {
        const others = lines.includes('backup_schedule') ? text.replace('backup_schedule = false\n', '') : text;
        return others.replace('[state]\n', `[state]\n${lines}\n`);
      }),
  };
}

test('a state on an agent’s machine is backed up and restored there, as far as its owner grants it', async (t) => {
  const { fleet, home, succeeds, fails, grant, write, ids, backups, setState } = await ghostlightOnRaven(t);
  await succeeds('up', 'ghostlight');
  await write('kept');
  assert.match(await fails('backup', 'ghostlight'), /agent-not-granted[^]*powers = \["backups"\]/);
  const leftByRemoval = async () =>
    must(await fleet.client.removal('ghostlight', { deleteState: false })).leaves.flatMap(({ what, path }) =>
      what === 'backups' ? path : [],
    );
  assert.deepEqual(await leftByRemoval(), []);

  await grant(['ghostlight'], ['backups']);
  const { file } = JSON.parse(await succeeds('backup', 'ghostlight', '--json'));
  assert.equal(dirname(file), join(home, 'agent/backups/ghostlight'));
  await succeeds('backup', 'ghostlight', '--verify', file);
  const disk = join(fleet.work, 'disk');
  await mkdir(disk);
  assert.match(await fails('backup', 'ghostlight', '--to', disk), /agent-not-granted[^]*places = /);

  await write('undone');
  assert.match(await fails('restore', 'ghostlight', '--from', file), /has not allowed the power restore/);
  assert.deepEqual(await ids(), ['kept', 'undone']);
  await grant(['ghostlight'], ['backups', 'restore'], [disk]);
  await succeeds('restore', 'ghostlight', '--from', file);
  assert.deepEqual(await ids(), ['kept']);
  assert.deepEqual(
    (await backups()).map(({ kind }) => kind),
    ['replaced', 'manual'],
  );
  for (const { revision, migratedBy } of await backups()) assert.deepEqual(migratedBy, [revision]);

  await setState(`backup_root = "${disk}"\nbackup_schedule = "0 0 1 1 *"`);
  const [scheduled] = await until(backups, (all) => all.length > 0);
  assert.deepEqual([scheduled?.kind, dirname(scheduled?.file ?? '')], ['scheduled', disk]);
  assert.deepEqual(await leftByRemoval(), [`raven:${dirname(file)}`, `raven:${disk}`]);
});

test('remove backs up a state on an agent’s machine before it deletes it, and lists what stays there', async (t) => {
  const { home, root, succeeds, fails, grant } = await ghostlightOnRaven(t);
  await succeeds('up', 'ghostlight');
  const remove = ['remove', 'ghostlight', '--confirm', 'ghostlight', '--delete-state'];
  assert.match(await fails(...remove, '--backup'), /has not allowed the power backups/);

  await grant(['ghostlight'], ['backups']);
  const backups = join(home, 'agent/backups/ghostlight');
  assert.match(await succeeds(...remove, '--backup'), new RegExp(`raven:${root} .*\\n +raven:${backups} +backups`));
  assert.equal((await readdir(backups)).length, 1);
});

test('a backup moves a target to the machine that its binding names', async (t) => {
  const { fleet, root, succeeds, fails, grant, stop, write, ids } = await ghostlightOnRaven(t);
  await grant(['ghostlight'], ['backups']);
  await succeeds('up', 'ghostlight');
  await write('kept');
  await succeeds('down', 'ghostlight');
  const { file } = JSON.parse(await succeeds('backup', 'ghostlight', '--json'));
  await stop('SIGKILL');
  const here = join(fleet.work, 'moved');
  await mkdir(here, { mode: 0o700 });
  await fleet.bind((text) => text.replace('node = "raven"\n', '').replace(root, here));
  assert.match(await fails('up', 'ghostlight'), /machine-changed[^]*idunn restore/);
  await succeeds('restore', 'ghostlight', '--from', file);
  const { stores } = must(await fleet.client.removal('ghostlight', { deleteState: true }));
  assert.doesNotMatch(stores.join(), /raven:/);
  await succeeds('up', 'ghostlight');
  assert.deepEqual(await ids(), ['kept']);
});

test('a state on an agent’s machine is migrated, a failure is undone, and old backups are pruned', {
  skip: needsGroups,
}, async (t) => {
  const { fleet, root, succeeds, fails, grant, write, ids, backups, setState } = await ghostlightOnRaven(t);
  const world = new Migrating(fleet, root);
  await world.permit();
  await world.addUploads();
  const uploads = world.uploads();
  await setState('backup_on_deploy = true\nbackup_keep = 1');
  assert.match(await fails('up', 'ghostlight'), /powers = \["migrations", "backups", "restore"\]/);
  await grant(['ghostlight'], ['migrations', 'backups', 'restore']);
  const { revision } = (await fleet.up('ghostlight')).outcome;
  for (const id of ['a', 'b']) await write(id);

  await world.commit(2, { more: EDITS_UPLOADS });
  await world.fault('fail');
  const failed = (await fleet.up('ghostlight')).outcome;
  assert.equal(failed.outcome, 'rolled-back', JSON.stringify(failed));
  assert.match(refusalOf(failed).reason, /exit code 1.*half of the journal is gone/s);
  assert.deepEqual([await ids(), world.shape()], [['a', 'b'], 'ghostlight/1']);
  assert.deepEqual(world.uploads(), uploads);

  await world.fault(null);
  const { outcome } = await fleet.up('ghostlight');
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  assert.deepEqual([await ids(), world.shape()], [['a', 'b'], 'ghostlight/2 v2']);
  const [newest] = await backups();
  assert.deepEqual([newest?.file, newest?.kind, newest?.revision], [outcome.migration?.backup, 'migration', revision]);
  assert.match(await succeeds('logs', 'ghostlight', '--process', 'migration'), /user [1-9]/);

  await fleet.commit({ 'NEWS.md': 'one\n' });
  const older = (await fleet.up('ghostlight')).outcome.migration?.backup ?? assert.fail('no backup on deploy');
  assert.match(older, /\.parts$/);
  await succeeds('backup', 'ghostlight', '--verify', older);
  await fleet.commit({ 'src/release.js': 'console.log("released");\n' });
  await fleet.edit('deployment/idunn/recipe.toml', (text) => `${text}\n${RELEASE_COMMAND}`);
  await succeeds('up', 'ghostlight');
  assert.match(await succeeds('logs', 'ghostlight', '--process', 'migration'), /released/);
  const history = () => succeeds('history', 'ghostlight', '--json', '-n', '500');
  await until(history, (text) => text.includes('backup.deleted'));
  assert.equal(existsSync(older), false);
  assert.equal((await backups()).filter(({ kind }) => kind === 'migration').length, 2);
});

test('the backups of an agent’s machine go off-site once its owner grants that, and come back', {
  skip: NO_MINIO,
}, async (t) => {
  const minio = await startMinio(t);
  const { fleet, home, relay, succeeds, fails, grant, write, ids, setState } = await ghostlightOnRaven(t);
  await succeeds('up', 'ghostlight');
  // Random text does not compress, so the backup needs several chunks.
  const written = Array.from({ length: 60 }, () => randomBytes(1_500).toString('hex'));
  for (const [at, text] of written.entries()) await write(`${at}`, text);
  const before = await ids();
  const key = join(fleet.work, 'offsite.key');
  await succeeds('offsite', 'init', minio.url, '--credentials-file', minio.credentialsFile, '--key', key);
  assert.match(await succeeds('offsite', 'backup'), /runs on raven, and its state.backup_schedule is off/);

  await grant(['ghostlight'], ['backups', 'restore']);
  await setState('backup_schedule = "0 0 1 1 *"');
  assert.match(await fails('offsite', 'backup'), /has not allowed the power offsite/);
  await grant(['ghostlight'], ['backups', 'restore', 'offsite']);
  await succeeds('offsite', 'backup');

  await write('undone');
  const data = join(home, 'data');
  await succeeds('offsite', 'fetch', 'ghostlight', '--key', key, '--to', data);
  const fetched = join(data, (await readdir(data)).find((name) => name.endsWith('.tar.gz')) ?? '');
  assert.ok((await readFile(fetched)).length > 65_536);
  await succeeds('restore', 'ghostlight', '--from', fetched);
  assert.deepEqual(await ids(), before);

  relay.cut();
  assert.match(await fails('offsite', 'backup'), /agent of raven does not answer/);
  await succeeds('offsite', 'list');
});

const RELEASE_COMMAND = '[release_command]\npath = "src/release.js"\ninterpreter = "node"\n';

/** Counts its runs, and waits while the file `gate` exists. A rehearsal's copy has no such file. */
const GATED = `const { appendFileSync } = await import('node:fs');
if (existsSync(root + '/gate')) {
  appendFileSync(root + '/runs', 'began\\n');
  while (existsSync(root + '/gate')) await new Promise((resolve) => setTimeout(resolve, 20));
  appendFileSync(root + '/runs', 'ended\\n');
}`;

test('I6: a migration outlasts a cut link and runs once, and the service comes up again after down', {
  skip: needsGroups,
}, async (t) => {
  const { fleet, root, relay, succeeds, grant, write, ids } = await ghostlightOnRaven(t);
  const world = new Migrating(fleet, root);
  await world.permit();
  await grant(['ghostlight'], ['migrations', 'backups', 'restore']);
  await succeeds('up', 'ghostlight');
  await write('a');
  const runs = () => readFile(join(root, 'runs'), 'utf8').catch(() => '');

  await world.commit(2, { more: GATED });
  await writeFile(join(root, 'gate'), '');
  const deploying = fleet.up('ghostlight');
  await until(runs, (text) => text !== '');
  relay.cut();
  await until(
    () => machineStateOf(fleet, 'ghostlight'),
    (state) => state === 'silent',
  );
  await rm(join(root, 'gate'));
  await until(runs, (text) => text.includes('ended'));
  relay.mend();
  const { outcome } = await deploying;
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  assert.deepEqual([await ids(), world.shape(), await runs()], [['a'], 'ghostlight/2 v2', 'began\nended\n']);
  assert.equal((await succeeds('history', 'ghostlight', '--json', '-n', '500')).match(/backup\.taken/g)?.length, 1);

  await succeeds('down', 'ghostlight');
  assert.equal(existsSync(join(root, 'journal.db-wal')), false);
  await succeeds('up', 'ghostlight');
  await write('b');
  assert.deepEqual(await ids(), ['a', 'b']);
});

const ECHO = `import { createServer } from 'node:http';
const { WORD, MADE } = process.env;
console.log('the word is', WORD);
createServer((_, answer) => answer.end(JSON.stringify([WORD, MADE.length])))
  .listen(Number(process.argv[2]), '127.0.0.1');`;

test('stored secrets reach a program on an agent’s machine, also after the agent has restarted', async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home, succeeds, fails } = raven;
  await addAttended(fleet, {
    target: 'echo',
    files: { 'main.mjs': ECHO },
    interpreter: { name: 'node', path: NODE },
    service: `path = "main.mjs"\ninterpreter = "node"\nprotocol = "http"\nrequired_environment = ["WORD", "MADE"]
      args = [{ slot = "endpoint-port" }]`,
    health: 'kind = "http"\npath = "/"',
    binding: `[endpoint]\n[environment]\nWORD = { secret = "word" }\nMADE = { secret = "made" }
      [secret.made]\nstored = true\ngenerate = true\n`,
  });
  await raven.place('echo');
  await raven.add();
  await raven.grant(['echo'], []);
  await raven.start();
  const set = async (value: string) =>
    assert.equal((await piped(fleet, value, 'secret', 'set', 'echo', 'word')).code, 0);
  const given = async () => json(await urlOf(fleet, 'echo'), '/');

  assert.match(await fails('up', 'echo'), /agent-not-granted[^]*powers = \["secrets"\]/);
  await raven.grant(['echo'], ['secrets']);
  assert.match(await fails('up', 'echo'), /secret-not-set[^]*idunn secret set echo word/);
  await set('open sesame');
  await succeeds('up', 'echo');
  assert.deepEqual(await given(), ['open sesame', 64]);
  assert.match(await succeeds('logs', 'echo'), /the word is (?!open)\S/);

  await set('a newer word');
  await raven.stop('SIGKILL');
  await raven.start();
  await until(
    () => machineStateOf(fleet, 'echo'),
    (state) => state === 'attached',
  );
  await succeeds('restart', 'echo');
  assert.deepEqual(await given(), ['a newer word', 64]);
  const own = await readdir(join(home, 'agent'), { recursive: true, withFileTypes: true });
  for (const entry of own.filter((one) => one.isFile())) {
    assert.doesNotMatch(await readFile(join(entry.parentPath, entry.name), 'utf8'), /a newer word/, entry.name);
  }
});
