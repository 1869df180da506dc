import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { appendFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Answer } from '@idunn/client';
import { removeFleetGroups } from '@idunn/drivers';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { journal, json, type VersionAnswer } from './lib/world.ts';

const must = <T>(answer: Answer<T>): T => (answer.ok ? answer.value : assert.fail(answer.refusal.reason));

const NODE = realpathSync(join(import.meta.dirname, '../../node_modules/.bin/node'));
const ECHO = `import { createServer } from 'node:http';
console.log('the word is', process.env.WORD);
createServer((_, answer) => answer.end('ok')).listen(Number(process.argv[2]), process.argv[3]);`;

test('a target on another machine is deployed, upgraded, rolled back, read, verified and removed', async (t) => {
  let endAgentFirst = async (): Promise<void> => undefined;
  t.after(() => endAgentFirst());
  const fleet = await makeFleet(t);
  const { from: port } = await freePorts(randomInt(400));
  const [folder, home] = [join(fleet.work, 'agent'), join(fleet.work, 'raven')];
  const [state, secret] = [join(home, 'data/world'), join(home, 'data/word')];
  const ask = async (...words: string[]) => {
    const { code, out, err } = await fleet.idunn(...words, '--json');
    assert.equal(code, 0, `${words.join(' ')}: ${out}${err}`);
    return JSON.parse(out.trimEnd().startsWith('{\n') ? out : (out.trimEnd().split('\n').at(-1) ?? ''));
  };
  const refusal = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.notEqual(code, 0, out);
    return out + err;
  };

  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  await fleet.bind((text) =>
    `node = "raven"\n${text}`
      .replace(/^root = .*/m, `root = "${state}"`)
      .replace(/\[route\]\n.*\n/, '')
      .replace('[endpoint]\n', '[endpoint]\nhost = "127.0.0.2"\n'),
  );
  await addAttended(fleet, {
    target: 'echo',
    files: { 'main.mjs': ECHO },
    interpreter: { name: 'node', path: NODE },
    service: `path = "main.mjs"\ninterpreter = "node"\nprotocol = "http"\nrequired_environment = ["WORD"]
      args = [{ slot = "endpoint-port" }, { slot = "endpoint-host" }]`,
    health: 'kind = "http"\npath = "/"',
    binding: `[endpoint]\n[environment]\nWORD = { secret = "word" }\n[secret.word]\nfile = "${secret}"\n`,
  });
  const echo = join(fleet.directory, 'bindings/echo.toml');
  await writeFile(echo, `node = "raven"\n${await readFile(echo, 'utf8')}`);
  await fleet.daemon();
  assert.match(await refusal('up', 'echo'), /node-mismatch[^]*idunn machine add raven/);

  await appendFile(join(fleet.directory, 'fleet.toml'), `[machines]\nlisten = "127.0.0.1:${port}"\n`);
  const { url, code } = await ask('machine', 'add', 'raven');
  await ask('machine', 'agent', folder);
  await mkdir(state, { recursive: true, mode: 0o700 });
  await writeFile(secret, 'open sesame', { mode: 0o600 });
  const grants = `targets = ["ghostlight", "echo"]\ndirectory = "${home}"\nplaces = ["${fleet.repository}"]`;
  await writeFile(join(folder, 'agent.toml'), `schema = "idunn.agent/v1"\n${grants}\n[programs]\nnode = "${NODE}"\n`);
  execFileSync(NODE, [folder, 'join', url, '--code', code]);
  const agent = spawn(NODE, [folder, 'run']);
  let said = '';
  for (const stream of [agent.stdout, agent.stderr]) stream.on('data', (text) => (said += text));
  const ended = once(agent, 'close');
  endAgentFirst = async () => {
    agent.kill('SIGKILL');
    await ended;
    await endFleet({ fleet: home, runtime: join(home, 'run') });
    removeFleetGroups(`${fleet.id}.raven`, null);
    if (!t.passed) t.diagnostic(said);
  };
  await until(
    () => said,
    (text) => text.includes('Attached'),
  );

  await Promise.all([ask('up', 'ghostlight'), ask('up', 'echo')]);
  const where = async (): Promise<string> => {
    const endpoint = must(await fleet.client.inspect('ghostlight')).dossier?.process?.endpoint;
    return `http://${endpoint?.host}:${endpoint?.port}`;
  };
  const first = await where();
  assert.match(first, /127\.0\.0\.2/);
  const { revision } = await json<VersionAnswer>(first, '/version');
  await json(first, '/events', { id: 'one', text: 'kept' });
  await fleet.commit({ 'NEWS.md': 'A second build\n' });
  await ask('up', 'ghostlight');
  assert.notEqual((await json<VersionAnswer>(await where(), '/version')).revision, revision);
  await ask('rollback', 'ghostlight');
  const third = await where();
  assert.equal((await json<VersionAnswer>(third, '/version')).revision, revision);
  assert.deepEqual(
    (await journal(third)).map(({ id }) => id),
    ['one'],
  );

  const [verified, logs, status, backup] = await Promise.all([
    ask('verify', 'ghostlight'),
    fleet.idunn('logs', 'echo'),
    fleet.client.status(),
    refusal('backup', 'ghostlight'),
  ]);
  assert.equal(verified.verdict, 'ok');
  assert.match(logs.out, /the word is (?!open)\S/);
  assert.equal(must(status).targets[0]?.attended[0]?.reading?.good, true);
  assert.match(backup, /agent-not-granted[^]*powers = \["backups"\]/);
  assert.equal(existsSync(join(fleet.work, 'logs/echo')), false);

  await ask('down', 'ghostlight');
  await Promise.all([
    ask('remove', 'ghostlight', '--delete-state', '--no-backup', '--confirm', 'ghostlight'),
    ask('remove', 'echo', '--confirm', 'echo'),
  ]);
  assert.deepEqual(await readdir(state), []);
  assert.deepEqual(
    (await readdir(join(home, 'releases'))).filter((name) => /^\w{64}$/.test(name)),
    [],
  );
  assert.deepEqual((await ask('machine', 'remove', 'raven')).targets, []);
  assert.deepEqual(await ended, [78, null]);
});
