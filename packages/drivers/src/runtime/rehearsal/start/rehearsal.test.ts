import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { freePort } from '@idunn/router/testing';
import { createSandboxFinder, findBubblewrap } from '@idunn/system';
import { codeOf } from '../../process/testing/bench.ts';
import { prepareView } from '../../process/writable/view.ts';
import { attended, http, RehearsalBench } from './testing/rehearsal-bench.ts';

const SANDBOX = await createSandboxFinder(() => findBubblewrap())();
const IN_SANDBOX = { skip: !SANDBOX.ok && 'bubblewrap is missing, or can make no sandbox' };

interface Shown {
  readonly probe?: { readonly said: string; readonly status: number | null; readonly body: string | null };
  readonly lastLines?: readonly string[];
}

function shown(outcome: Outcome<unknown>): Shown & { readonly reason: string } {
  assert.equal(codeOf(outcome), 'rehearsal-failed');
  if (outcome.ok) throw new Error('it passed');
  return { ...(outcome.refusal.detail as unknown as Shown), reason: outcome.refusal.reason };
}

for (const controlGroups of ['when-available', 'never'] as const) {
  test(`I7: a program is tried on a copy, and nothing of it is left (groups: ${controlGroups})`, async (t) => {
    const bench = new RehearsalBench(t, { controlGroups });
    const database = new DatabaseSync(join(bench.state.root, 'app.db'));
    database.exec('CREATE TABLE starts (n INTEGER); INSERT INTO starts VALUES (1), (1), (1)');
    database.close();
    const before = readFileSync(join(bench.state.root, 'app.db'));
    // The program sees the live state's rows and its own start, which it wrote only to the copy.
    assert.deepEqual(await bench.rehearse(await bench.program('service'), http('/', 'starts 4')), {
      ok: true,
      value: 'passed',
    });
    assert.deepEqual(readFileSync(join(bench.state.root, 'app.db')), before);
    assert.deepEqual(readdirSync(bench.state.root), ['app.db']);
    assert.deepEqual(await bench.leftovers(), []);
  });
}

test('a timed rehearsal says how long the program took, which is less than the whole', async (t) => {
  const bench = new RehearsalBench(t);
  const launch = await bench.program('service');
  const begunMs = performance.now();
  const passed = await bench.rehearse(launch, attended({ kind: 'tcp' }), { timed: true });
  const { programMs = 0 } = passed.ok && passed.value !== 'passed' ? passed.value : {};
  assert.ok(programMs > 0 && programMs < performance.now() - begunMs, JSON.stringify(passed));
});

test('a start that changes a schema is reported, and one that adds a row is not', async (t) => {
  const bench = new RehearsalBench(t);
  const launch = await bench.program('service');
  async function migratesAfter(statement: string): Promise<true | undefined> {
    const database = new DatabaseSync(join(bench.state.root, 'app.db'));
    database.exec(statement);
    database.close();
    const passed = await bench.rehearse(launch, attended({ kind: 'tcp' }), { timed: true });
    assert.ok(passed.ok && passed.value !== 'passed', JSON.stringify(passed));
    assert.equal(passed.value.breaksOld, undefined, 'a new table breaks nothing');
    return passed.value.migratesAtStart;
  }
  assert.equal(await migratesAfter('CREATE TABLE notes (text TEXT)'), true);
  assert.equal(await migratesAfter('CREATE TABLE starts (n INTEGER)'), undefined);
});

test('while a program is not healthy, the operator hears what its health check answers', async (t) => {
  const bench = new RehearsalBench(t);
  const request = bench.request(await bench.program('service'), http('/', 'never said'), {});
  const patient = { ...request, rehearsal: { ...request.rehearsal, timeoutMs: 60_000 } };
  const withdrawal = new AbortController();
  const notes: string[] = [];
  await bench.driver.rehearse(patient, withdrawal.signal, ({ step, text }) => {
    notes.push(`${step}: ${text}`);
    if (text.includes('200')) withdrawal.abort();
  });
  assert.match(notes.at(-1) ?? '', /^health check: GET \/ .*200/);
  assert.deepEqual(await bench.leftovers(), []);
});

test('a program whose state is still empty is rehearsed as well, by TCP and by a command too', async (t) => {
  const bench = new RehearsalBench(t);
  assert.ok((await bench.rehearse(await bench.program('service'), attended({ kind: 'tcp' }))).ok);
  const command = attended({
    kind: 'command',
    argv: [{ literal: '/usr/bin/test' }, { literal: '-s' }, { slot: 'state-path:db' }],
  });
  assert.ok((await bench.rehearse(await bench.program('service'), command)).ok);
  assert.deepEqual(readdirSync(bench.state.root), []);
});

test('a state root that is missing is refused by name', IN_SANDBOX, async (t) => {
  const bench = new RehearsalBench(t);
  rmdirSync(bench.state.root);
  assert.equal(codeOf(await bench.rehearse(await bench.program('service'), http('/'))), 'state-root-missing');
});

test('F5: a program that never becomes healthy is refused with the last answer, status and body', async (t) => {
  const bench = new RehearsalBench(t);
  const rehearsal = { timeoutMs: 1_500, copyLimitBytes: 1e9 };
  const moved = shown(await bench.rehearse(await bench.program('service'), http('/moved'), { rehearsal }));
  assert.equal(moved.probe?.status, 301);
  assert.equal(moved.probe?.body, 'over there');
  assert.match(moved.reason, /GET \/moved answered 301/);
  const bad = shown(await bench.rehearse(await bench.program('service'), http('/bad'), { rehearsal }));
  assert.deepEqual([bad.probe?.status, bad.probe?.body], [503, 'not today: 1']);
  const silent = shown(await bench.rehearse(await bench.program('silent'), http('/'), { rehearsal }));
  assert.match(silent.reason, /ECONNREFUSED.*not healthy within 1\.5 s/);
  assert.deepEqual(await bench.leftovers(), []);
});

test('F7, F30: a program that dies at its start is refused at once, with its last words and no secret', async (t) => {
  const bench = new RehearsalBench(t);
  const secrets = [{ name: 'token', file: join(bench.root, 'token') }];
  const failing = await bench.program('failing', { secrets });
  const { reason, lastLines } = shown(await bench.rehearse(failing, http('/')));
  assert.match(reason, /the program ended with 3 before it was healthy/);
  assert.deepEqual(lastLines, ['first line', 'token=[secret token]', '', 'Error: cannot find module']);
  const logs = join(bench.options.roots.logs, 'game');
  const kept = readdirSync(logs).map((name) => readFileSync(join(logs, name), 'utf8'));
  assert.deepEqual(kept, ['first line\ntoken=[secret token]\n\nError: cannot find module\n']);
  assert.deepEqual(await bench.leftovers(), []);
});

test('F15: what a rehearsed program leaves behind is ended with it', async (t) => {
  const bench = new RehearsalBench(t);
  assert.ok((await bench.rehearse(await bench.program('leaving'), http('/'))).ok);
  assert.deepEqual(await bench.leftovers(), []);
});

test(
  'I7: a rehearsed program reaches no file but its own, and the network only if that is granted',
  IN_SANDBOX,
  async (t) => {
    const bench = new RehearsalBench(t);
    const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const args = [{ slot: 'endpoint-port' }, { literal: String(port) }, { literal: '/etc/idunn-was-here' }];
    const answer = await bench.rehearse(await bench.program('reaching', { args }), http('/', 'nothing'), {
      rehearsal: { timeoutMs: 3_000, copyLimitBytes: 1e9 },
    });
    // Where no sandbox can be made the same program does reach out, which the docs say.
    assert.equal(codeOf(answer), SANDBOX.ok ? 'ok' : 'rehearsal-failed');
    const granted = await bench.rehearse(await bench.program('reaching', { args }), http('/', 'the network'), {
      rehearsal: { timeoutMs: 10_000, copyLimitBytes: 1e9, network: true },
    });
    assert.equal(codeOf(granted), 'ok');
  },
);

test('a program finds the directory of a new store of files', async (t) => {
  const bench = new RehearsalBench(t);
  const state = { ...bench.state, stores: [{ id: 'files', kind: 'files', path: 'files' }] } as const;
  const launch = await bench.program('silent');
  const request = { ...bench.request(launch, http('/'), { state }), activation: { activation: 'a' } };
  await prepareView(request, null, bench.options);
  assert.ok(existsSync(join(state.root, 'files')));
});

const WITH_REDIS = { skip: !(SANDBOX.ok && existsSync('/usr/bin/redis-server')) && 'it needs a sandbox and Redis' };
test('an app that needs Redis is rehearsed with an empty one, and never with its own', WITH_REDIS, async (t) => {
  const bench = new RehearsalBench(t);
  const environment = { BROKER: { literal: 'rediss://:secret@queue.invalid:7000/3' } };
  const answer = await bench.rehearse(await bench.program('queueing', { environment }), http('/', '/3+PONG'));
  assert.deepEqual([codeOf(answer), await bench.leftovers()], ['ok', []]);
});

test('P5: a link to Redis leads to an empty one, also with the network; a sibling is absent', WITH_REDIS, async (t) => {
  const bench = new RehearsalBench(t);
  const link = { name: 'queue', port: 6_379, address: { host: '127.0.0.1', port: await freePort() } };
  const environment = { BROKER: { literal: `queue://127.0.0.1:${link.address.port}/3` } };
  const rehearse = async (more: { server?: string }, given: { network?: true; timeoutMs: number }) =>
    bench.rehearse(
      await bench.program('queueing', { environment, links: [{ ...link, ...more }] }),
      http('/', '/3+PONG'),
      {
        rehearsal: { copyLimitBytes: 1e9, ...given },
      },
    );
  assert.equal(codeOf(await rehearse({ server: 'redis' }, { network: true, timeoutMs: 30_000 })), 'ok');
  const failed = await rehearse({}, { timeoutMs: 30_000 });
  assert.match(failed.ok ? '' : failed.refusal.reason, /It called queue:6379/);
  assert.deepEqual(await bench.leftovers(), []);
});

test('I7: without a sandbox a program is tried only when all that it is given leads to the copy', async (t) => {
  const barred = refused(refusal('bubblewrap-missing', 'Bubblewrap is not installed.'));
  const bench = new RehearsalBench(t, {}, () => Promise.resolve(barred));
  const file = join(bench.state.root, 'app.db');
  const database = new DatabaseSync(file);
  database.exec('CREATE TABLE starts (n INTEGER)');
  database.close();
  symlinkSync(bench.state.root, join(bench.root, 'link'));
  writeFileSync(join(bench.root, 'url'), `sqlite:///${file}`, { mode: 0o600 });
  const before = readFileSync(file);
  const port = { slot: 'endpoint-port' };
  const slot = { slot: 'state-path:db' };
  const exposed: Parameters<typeof bench.program>[1][] = [
    { args: [port, { literal: `file:${file}` }] },
    { args: [port, { literal: join(bench.root, 'link/app.db') }] },
    { args: [port, slot], environment: { DATABASE_URL: { literal: `sqlite:///${file}` } } },
    { args: [port, slot], secrets: [{ name: 'url', file: join(bench.root, 'url') }] },
  ];
  for (const more of exposed) {
    const answer = await bench.rehearse(await bench.program('service', more), http('/'));
    assert.equal(codeOf(answer), 'rehearsal-exposed');
    assert.match(answer.ok ? '' : answer.refusal.reason, /was not started.*Bubblewrap is not installed/);
  }
  const args = [port, { parts: [{ literal: 'file:' }, slot] }];
  assert.equal(codeOf(await bench.rehearse(await bench.program('service', { args }), http('/', 'starts 1'))), 'ok');
  assert.deepEqual(readFileSync(file), before);
  assert.deepEqual(await bench.leftovers(), []);
});

test('a rehearsal that is withdrawn ends at once, and one whose state is too large is not begun', async (t) => {
  const bench = new RehearsalBench(t);
  const withdrawn = new AbortController();
  const running = bench.driver.rehearse(bench.request(await bench.program('silent'), http('/')), withdrawn.signal);
  await appears(bench.copies, 'program.log');
  withdrawn.abort();
  assert.match(shown(await running).reason, /it was withdrawn/);
  writeFileSync(join(bench.state.root, 'app.db'), 'x'.repeat(2_000));
  const rehearsal = { timeoutMs: 1_000, copyLimitBytes: 1_999 };
  const large = await bench.rehearse(await bench.program('service'), http('/'), { rehearsal });
  assert.equal(codeOf(large), 'rehearsal-too-large');
  assert.deepEqual(await bench.leftovers(), []);
});

test('I6: what a killed daemon left of a rehearsal is found and removed, whenever it was killed', async (t) => {
  const kills = [
    ['rehearsal-', 'begins'],
    ['state', 'begins'],
    ['program.log', 'begins'],
    ['app.db', 'begins'],
    ['app.db', 'rehearses'],
  ] as const;
  for (const [sign, next] of kills) {
    const bench = new RehearsalBench(t);
    const request = bench.request(await bench.program(sign === 'app.db' ? 'service' : 'silent'), http('/never'));
    const script = fileURLToPath(new URL('testing/rehearsing-daemon.ts', import.meta.url));
    const daemon = spawn(process.execPath, ['--conditions=source', script], { stdio: ['pipe', 'inherit', 'inherit'] });
    const { roots, rehearsal } = bench.options;
    daemon.stdin.end(JSON.stringify({ roots, rehearsal, root: bench.root, request }));
    await appears(bench.copies, sign);
    daemon.kill('SIGKILL');
    await once(daemon, 'exit');
    assert.notDeepEqual(await bench.leftovers(), [], 'the kill came in the middle');
    if (next === 'begins') assert.deepEqual(await bench.driver.endRehearsals(), []);
    else assert.ok((await bench.rehearse(await bench.program('service'), http('/'))).ok);
    assert.deepEqual(await bench.leftovers(), [], `${sign}, ${next}`);
  }
});

test('a rehearsal may resume while the new daemon still removes what the killed one left', async (t) => {
  const bench = new RehearsalBench(t);
  const program = await bench.program('service');
  for (let index = 0; index < 50; index += 1) {
    mkdirSync(join(bench.copies, `rehearsal-${index}/state`), { recursive: true });
  }
  const [left, rehearsed] = await Promise.all([bench.driver.endRehearsals(), bench.rehearse(program, http('/'))]);
  assert.deepEqual(left, []);
  assert.ok(rehearsed.ok);
  assert.deepEqual(await bench.leftovers(), []);
});

test('a leftover that cannot be removed is named, and blocks neither rehearsals nor the sweep', async (t) => {
  const bench = new RehearsalBench(t);
  for (const name of ['a', 'b', 'c']) mkdirSync(join(bench.copies, `rehearsal-${name}/state`), { recursive: true });
  // A power cut can leave a file without its content.
  writeFileSync(join(bench.copies, 'rehearsal-b/contract.json'), '{');
  assert.ok((await bench.rehearse(await bench.program('service'), http('/'))).ok);
  assert.deepEqual(readdirSync(bench.copies), ['rehearsal-b']);
  assert.match((await bench.driver.endRehearsals()).join('\n'), /^\S+\/rehearsal-b cannot be removed: .+$/);
});

/** Resolves once something of this name is below the directory. */
async function appears(directory: string, name: string): Promise<void> {
  while (
    !(existsSync(directory) && readdirSync(directory, { recursive: true }).some((path) => String(path).includes(name)))
  ) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test('the first rehearsal of a fleet lets its user reach its secrets, or names the closed directory', {
  skip: process.getuid?.() !== 0 || findBubblewrap() === null,
}, async (t) => {
  const bench = new RehearsalBench(t);
  mkdirSync(bench.options.roots.runtime, { mode: 0o711 });
  const identity = { users: [{ name: 'one', uid: 64_901 }], group: { name: 'one', gid: 64_800 } } as const;
  const secrets = [{ name: 'token', file: join(bench.root, 'token') }];
  const program = { kind: 'artifact', artifact: 'app', path: 'reading.sh' } as const;
  writeFileSync(bench.file(program.path), '#!/bin/sh\ncat "$IDUNN_ACTIVATION_DIRECTORY/secrets/token"\n', {
    mode: 0o755,
  });
  const reading = await bench.program('failing', { program, identity, secrets });
  chmodSync(bench.root, 0o755);
  assert.deepEqual(shown(await bench.rehearse(reading, http('/'))).lastLines, ['[secret token]']);
  chmodSync(bench.root, 0o700);
  assert.equal(codeOf(await bench.rehearse(reading, http('/'))), 'workload-path-closed');
  assert.deepEqual(await bench.leftovers(), []);
});

test('a program is rehearsed while the live build holds the only port', IN_SANDBOX, async (t) => {
  const bench = new RehearsalBench(t);
  const launch = await bench.program('service');
  const live = createServer().listen(launch.endpoint?.fromPort, '127.0.0.1');
  t.after(() => live.close());
  await once(live, 'listening');
  assert.deepEqual(await bench.rehearse(launch, attended({ kind: 'tcp' })), { ok: true, value: 'passed' });
});
