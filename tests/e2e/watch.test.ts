import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Incidents } from '@idunn/client';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addNotes, notesServer } from './lib/notes.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

/** Only a POST fails, so no trial on a copy can find it. */
const losesOrders = `import { createServer } from 'node:http';
createServer(({ method }, response) => response.writeHead(method === 'POST' ? 500 : 200).end('broken'))
  .listen(Number(process.argv[2]), '127.0.0.1');
`;

test('errors after a deployment roll it back once, and a failure that nobody follows is an incident', async (t) => {
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  const notes = await addNotes(fleet);
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await appendFile(binding, '\n[watch]\nroll_back = true\n');
  const status = async () => {
    const answer = await fleet.client.status('notes');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  const open = async () => (await status())?.incidents.map(({ code }) => code).join();
  const first = await fleet.idunn('up', 'notes', '--watch');
  assert.match(first.out, /not judged: there is no earlier version/);
  const { url = '', admitted: good } = (await status()) ?? assert.fail();

  const stop = new AbortController();
  const visit = async (at: number) => {
    const headers = { 'x-forwarded-for': `203.0.113.${at % 9}` };
    await (await fetch(`${url}/orders/${at}`, { method: 'POST', headers })).text();
  };
  for (let at = 0; at < 30; at++) await visit(at);
  const visiting = (async () => {
    for (let at = 0; !stop.signal.aborted; at++) await Promise.all([visit(at), setTimeout(50)]);
  })();
  try {
    const bad = await fleet.commit({ 'notes/server.mjs': losesOrders });
    await writeFile(binding, (await readFile(binding, 'utf8')).replace('[source]', '[source]\npoll = "1s"'));
    const watched = fleet.idunn('up', 'notes', '--watch', '--json');
    await until(status, (seen) => seen?.watch?.revision === bad);
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    daemon = await fleet.daemon();
    const { code, out } = await watched;
    const { watch } = JSON.parse(out.trim().split('\n').at(-1) ?? '');
    assert.deepEqual([code, watch.state, await notes.served()], [6, 'rolled-back', 'nothing'], out);
    assert.match(watch.because, /requests for POST \/orders\/\* failed, and 0 of/);
    const after = await until(status, (seen) => seen?.poll?.head === bad && seen.transaction === null);
    assert.equal(after?.admitted?.release, good?.release);
    await until(open, (codes) => codes === 'deployment-rolled-back');
  } finally {
    stop.abort();
    await visiting;
  }

  const crashed = await notes.release('crashed', 'process.exit(1);');
  const failed = await until(status, (seen) => seen?.incidents.length === 2);
  assert.match(failed?.incidents.find(({ code }) => code === 'deployment-failed')?.detail ?? '', /by poll failed/);
  assert.deepEqual([failed?.poll?.head, failed?.health], [crashed, 'healthy']);
  await notes.release('fixed');
  await until(open, (codes) => codes === '');
  assert.equal(await notes.served(), 'fixed');
  // A closed incident reaches the history a moment after it has left the status.
  const { incidents } = await until(
    async () => JSON.parse((await fleet.idunn('incidents', 'notes', '--all', '--json')).out) as Incidents,
    (all) => all.incidents.length >= 2,
  );
  assert.deepEqual(incidents.map(({ code }) => code).toSorted(), ['deployment-failed', 'deployment-rolled-back']);
});

test('a password that is set during the watch neither ends it nor is lost in its rollback', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  await addNotes(fleet);
  await appendFile(join(fleet.directory, 'bindings/notes.toml'), '\n[watch]\nroll_back = true\n');
  const status = async () => {
    const answer = await fleet.client.status('notes');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  await fleet.up('notes');
  const { url = '', admitted: good } = (await status()) ?? assert.fail();
  let visits = 0;
  const visit = async () => {
    const headers = {
      'x-forwarded-for': `203.0.113.${++visits % 9}`,
      authorization: `Basic ${btoa('guest:open sesame')}`,
    };
    await (await fetch(`${url}/orders/${visits}`, { method: 'POST', headers })).text();
  };
  for (let at = 0; at < 30; at++) await visit();
  await fleet.commit({ 'notes/server.mjs': losesOrders });
  await fleet.up('notes');
  const bad = await until(status, (seen) => seen?.watch?.state === 'watching');
  assert.ok((await fleet.client.setPassword('notes', { login: { user: 'guest', password: 'open sesame' } })).ok);
  await until(status, (seen) => seen?.transaction === null && seen.admitted?.release !== bad?.admitted?.release);
  const after = await until(
    () => visit().then(status),
    (seen) => seen?.watch?.state === 'rolled-back',
  );
  assert.deepEqual([after?.admitted?.revision, (await fetch(url)).status], [good?.revision, 401]);
});

test('the requests that fail during a restore are not blamed on the deployment before it', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const root = join(fleet.work, 'notes');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'notes',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': notesServer('first') },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    recipe: '[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: Number(new URL(fleet.url).port) + 18,
    binding: `[state]\nroot = "${root}"\n\n[watch]\nroll_back = true\n`,
  });
  const status = async () => {
    const answer = await fleet.client.status('notes');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  await fleet.up('notes');
  const { url = '' } = (await status()) ?? assert.fail();
  let visits = 0;
  const visit = async () => (await fetch(url, { headers: { 'x-forwarded-for': `203.0.113.${++visits % 9}` } })).text();
  for (let at = 0; at < 30; at++) await visit();
  await fleet.commit({ 'notes/server.mjs': notesServer('second') });
  await fleet.up('notes');
  const watched = await until(status, (seen) => seen?.watch?.state === 'watching');
  assert.equal((await fleet.idunn('backup', 'notes')).code, 0);
  const [restored, after] = await Promise.all([
    fleet.idunn('restore', 'notes', '--latest'),
    until(
      () => Promise.all(Array.from({ length: 9 }, visit)).then(status),
      (seen) => seen?.watch?.state !== 'watching',
    ),
  ]);
  assert.equal(restored.code, 0, restored.err);
  assert.deepEqual(
    [after?.watch?.because, (await status())?.admitted?.revision],
    ['requests failed while its data was restored', watched?.admitted?.revision],
  );
});
