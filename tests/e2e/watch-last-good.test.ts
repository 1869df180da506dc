import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Incidents } from '@idunn/client';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addNotes } from './lib/notes.ts';
import { until } from './lib/until.ts';

/** Every version fails `/feed` and a query with `sort`. It fails each POST while `isBroken` holds. */
const server = (isBroken: string): string => `import { createServer } from 'node:http';
const { MODE } = process.env;
createServer(({ method, url }, response) =>
  response.writeHead(/feed|sort/.test(url) || (method === 'POST' && (${isBroken})) ? 500 : 200).end(MODE ?? 'none'),
).listen(Number(process.argv[2]), '127.0.0.1');
`;

async function deployed(t: TestContext, settings: string, isBroken = 'false') {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const notes = await addNotes(fleet);
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await appendFile(binding, `\n${settings}\n`);
  const status = async () => {
    const answer = await fleet.client.status('notes');
    return (answer.ok && answer.value.targets[0]) || assert.fail('no status');
  };
  async function deploy(broken: string): Promise<string> {
    const commit = await fleet.commit({ 'notes/server.mjs': server(broken) });
    await fleet.up('notes');
    return commit;
  }
  async function idunn(line: string): Promise<string> {
    const { code, out, err } = await fleet.idunn(...line.split(' '));
    assert.equal(code, 0, out + err);
    return out + err;
  }
  /** Runs the commands with which a line of advice ends. */
  async function follow(advice = ''): Promise<void> {
    const [, commands = assert.fail(advice)] = /: idunn ((?:env|rollback) .*)/.exec(advice) ?? [];
    for (const command of commands.split(' && idunn ')) await idunn(command);
  }
  const first = await deploy(isBroken);
  const { url = '' } = await status();
  async function visit(method = 'POST', path = '/order', clients = 4): Promise<void> {
    for (let client = 0; client < clients; client++) {
      await (await fetch(url + path, { method, headers: { 'x-forwarded-for': `203.0.113.${client}` } })).text();
    }
  }
  const visitUntil = (state: string, ...request: Parameters<typeof visit>) =>
    until(
      () => visit(...request).then(status),
      ({ watch }) => watch?.state === state,
    );
  await visit('POST', '/order', 30);
  return { fleet, notes, binding, first, status, deploy, idunn, follow, visit, visitUntil };
}

test('an automatic rollback goes past more bad versions than are retained', async (t) => {
  const { first, deploy, visitUntil } = await deployed(t, '[watch]\nroll_back = true\n[retention]\nreleases = 2');
  for (const broken of ['1', '2', '3']) await deploy(broken);
  assert.equal((await visitUntil('rolled-back')).admitted?.revision, first);
});

test('a variable that was rolled back stays undone, and each advice works as it is printed', async (t) => {
  const it = await deployed(t, '[watch]\nroll_back = true', "MODE === 'bad'");
  const { notes, idunn, follow, visitUntil } = it;
  await idunn('env set notes MODE=bad');
  await idunn('env set notes OTHER=1 --secret');
  await visitUntil('rolled-back');
  assert.equal(await notes.served(), 'none');
  await idunn('up notes');
  assert.equal(await notes.served(), 'none');

  await idunn('env set notes MODE=one');
  await idunn('env set notes MODE=two');
  await idunn('rollback notes');
  assert.doesNotMatch(await idunn('restart notes'), /MODE/);
  assert.equal(await notes.served(), 'one');

  await it.deploy('MODE === undefined');
  await it.visit('POST', '/order', 30);
  await idunn('env unset notes MODE');
  await follow((await visitUntil('errors')).incidents[0]?.remedy);
  assert.equal(await notes.served(), 'one');
});

test('a rollback for a query that every version fails is a false alarm, and polling undoes it', async (t) => {
  const it = await deployed(t, '[watch]\nroll_back = true');
  await writeFile(it.binding, (await readFile(it.binding, 'utf8')).replace('[source]', '[source]\npoll = "1s"'));
  const sound = await it.deploy('0');
  await it.visitUntil('rolled-back', 'POST', '/order?sort=x');
  await until(
    () => it.visit('POST', '/order?sort=x').then(it.status),
    ({ admitted }) => admitted?.revision === sound,
  );
  await until(
    async () => JSON.parse(await it.idunn('incidents notes --all --json')) as Incidents,
    ({ incidents }) =>
      incidents.some(({ detail, closedAt }) => closedAt !== null && detail.startsWith('A false alarm')),
  );
});

test('a page that the old version fails on a copy causes no rollback', { skip: needsGroups }, async (t) => {
  const it = await deployed(t, '[watch]\nroll_back = true\nduration = "20s"');
  const sound = await it.deploy('0');
  const { admitted, watch } = await until(
    () => Promise.all([it.visit('GET', '/feed'), it.visit()]).then(it.status),
    (seen) => seen.watch?.revision === sound && seen.watch.state !== 'watching',
  );
  assert.match(watch?.state ?? '', /^(?:passed|not-judged)$/);
  assert.equal(admitted?.revision, sound);
});
