import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Answer } from '@idunn/client';
import { addAttended } from './lib/attended.ts';
import type { Fleet } from './lib/fleet.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { piped } from './lib/secrets.ts';
import { until } from './lib/until.ts';
import { journal, json } from './lib/world.ts';

const must = <T>(answer: Answer<T>): T => (answer.ok ? answer.value : assert.fail(answer.refusal.reason));

async function urlOf(fleet: Fleet, target: string): Promise<string> {
  const endpoint = must(await fleet.client.inspect(target)).dossier?.process?.endpoint;
  return `http://${endpoint?.host}:${endpoint?.port}`;
}

/** Ghostlight without a route, with its state on raven. The agent is attached, and has no power. */
async function ghostlightOnRaven(t: TestContext) {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home } = raven;
  const root = join(home, 'data/world');
  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  await raven.place('ghostlight', (text) =>
    text.replace(/^root = .*/m, `root = "${root}"`).replace(/\[route\]\n.*\n/, ''),
  );
  await raven.add();
  await raven.grant(['ghostlight'], []);
  await raven.start();
  await mkdir(dirname(root), { mode: 0o755 });
  await mkdir(root, { mode: 0o700 });
  return {
    ...raven,
    root,
    write: async (id: string) => json(await urlOf(fleet, 'ghostlight'), '/events', { id, text: id }),
    ids: async () => (await journal(await urlOf(fleet, 'ghostlight'))).map(({ id }) => id),
    backups: async () => must(await fleet.client.backups('ghostlight')).backups,
    setState: (lines: string) => fleet.bind((text) => text.replace('[state]\n', `[state]\n${lines}\n`)),
  };
}

test('a state on an agent’s machine is backed up and restored there, as far as its owner grants it', async (t) => {
  const { fleet, home, succeeds, fails, grant, write, ids, backups, setState } = await ghostlightOnRaven(t);
  await succeeds('up', 'ghostlight');
  await write('kept');
  assert.match(await fails('backup', 'ghostlight'), /agent-not-granted[^]*powers = \["backups"\]/);

  await grant(['ghostlight'], ['backups']);
  const { file } = JSON.parse(await succeeds('backup', 'ghostlight', '--json'));
  assert.equal(dirname(file), join(home, 'agent/backups/ghostlight'));
  await succeeds('backup', 'ghostlight', '--verify', file);
  const disk = join(fleet.work, 'disk');
  await mkdir(disk);
  assert.match(await fails('backup', 'ghostlight', '--to', disk), /agent-not-granted[^]*places = /);

  await write('undone');
  assert.match(await fails('restore', 'ghostlight', '--from', file), /has not granted the power restore/);
  assert.deepEqual(await ids(), ['kept', 'undone']);
  await grant(['ghostlight'], ['backups', 'restore'], [disk]);
  await succeeds('restore', 'ghostlight', '--from', file);
  assert.deepEqual(await ids(), ['kept']);
  assert.deepEqual(
    (await backups()).map(({ kind }) => kind),
    ['replaced', 'manual'],
  );

  await setState(`backup_root = "${disk}"\nbackup_schedule = "0 0 1 1 *"`);
  const [scheduled] = await until(backups, (all) => all.length > 0);
  assert.deepEqual([scheduled?.kind, dirname(scheduled?.file ?? '')], ['scheduled', disk]);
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
    async () => must(await fleet.client.status()).targets.find(({ target }) => target === 'echo')?.machine?.state,
    (state) => state === 'attached',
  );
  await succeeds('restart', 'echo');
  assert.deepEqual(await given(), ['a newer word', 64]);
  const own = await readdir(join(home, 'agent'), { recursive: true, withFileTypes: true });
  for (const entry of own.filter((one) => one.isFile())) {
    assert.doesNotMatch(await readFile(join(entry.parentPath, entry.name), 'utf8'), /a newer word/, entry.name);
  }
});
