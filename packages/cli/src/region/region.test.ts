import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionAnswer, RegionMachineAnswer, RegionServiceAnswer } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import { styleOf } from '../render/style.ts';
import { run } from '../run.ts';
import { type CannedHandler, refuseWith, type Stage, stage } from '../testing/stage.ts';
import { cautionsAbout } from './enter.ts';
import { renderRegion } from './render.ts';

const NOW_MS = Date.parse('2026-11-30T12:06:00Z');

const machine = (name: string, change: Partial<RegionMachineAnswer> = {}): RegionMachineAnswer => ({
  name,
  address: '10.0.0.1:7447',
  wanted: 'active',
  state: 'alive',
  silentForMs: 0,
  routerAnswers: null,
  end: null,
  updating: false,
  services: [],
  memoryBytes: 1,
  freePercent: 61,
  kept: [],
  ...change,
});
const forum = (change: Partial<RegionServiceAnswer> = {}): RegionServiceAnswer => ({
  service: 'forum',
  stamp: 1,
  home: 'web1',
  next: null,
  wanted: 'running',
  state: 'serving',
  settled: true,
  stays: null,
  copiedAgoMs: 300,
  firstCopy: null,
  copyProblem: null,
  copies: [],
  came: null,
  cut: null,
  arrival: null,
  losses: [],
  routersBehind: [],
  moved: true,
  ...change,
});
const viewOf = (service: RegionServiceAnswer, machines = [machine('web1'), machine('web2')]): RegionAnswer => ({
  schema: 'idunn.region-view/v1',
  name: 'fra',
  machine: 'web2',
  standing: 'present',
  headroomBytes: 1,
  bucket: { url: 'https://b/c', answerMs: 31, awayForMs: null, problem: null },
  troubles: [],
  machines,
  services: [service],
});

/** Answers each in turn, and the last one for ever. */
function inTurn(...answers: readonly unknown[]): CannedHandler {
  const left = [...answers];
  return (_request, response) => void response.end(JSON.stringify(left.length > 1 ? left.shift() : left[0]));
}

/** Every pause passes at once, and moves the clock. */
function hurried(): Partial<Environment> {
  let nowMs = NOW_MS;
  return {
    nowMs: () => nowMs,
    after(delayMs, fire) {
      nowMs += delayMs;
      fire();
      return () => undefined;
    },
  };
}

const PLANNED = {
  schema: 'idunn.region-moves/v1',
  moves: [
    { service: 'forum', stamp: 1, from: 'web1', to: 'web2', outcome: 'planned', note: null, cut: null, arrival: null },
  ],
};
const follow = (t: Parameters<typeof stage>[0], ...services: readonly RegionServiceAnswer[]): Promise<Stage> =>
  stage(t, { 'POST /v1/region': PLANNED, 'GET /v1/region': inTurn(...services.map((one) => viewOf(one))) });

test('drain calls a service moved only when its copy is whole, and waits for the figures of the cut', async (t) => {
  const there = { stamp: 2, home: 'web2', arrival: { startMs: 90, bytes: 2_048 } };
  const { environment, out } = await follow(
    t,
    forum({ next: 'web2' }),
    forum({ ...there, moved: false, firstCopy: { percent: 43 } }),
    forum(there),
    forum({ ...there, cut: { cutMs: 240, held: 37, failed: 0 } }),
  );
  assert.equal(await run(environment(['drain', 'web1'], hurried())), 0);
  assert.deepEqual(out.join('').split('\n'), [
    'forum → web2  preparing',
    'forum → web2  serves; first copy (40 %)',
    'forum → web2  moved  pause 240 ms, 90 ms of it the program’s start  2 KiB  37 requests held, 0 failed',
    'web1 has no service of the region and takes none until: idunn drain web1 --end',
    '',
  ]);
});

test('drain names no count of requests that the router did not give', async (t) => {
  const cut = { cutMs: 240, held: null, failed: null };
  const { environment, out } = await follow(t, forum({ stamp: 2, home: 'web2', cut }));
  assert.equal(await run(environment(['drain', 'web1'], hurried())), 0);
  assert.match(out.join(''), /moved {2}pause 240 ms {2}held and failed requests unknown\n/);
});

test('dismiss asks before it deletes old data that no heartbeat has named', async (t) => {
  const troubles = [{ subject: 'forum', code: 'data-kept', detail: 'It lies in /srv/forum.kept.' }];
  const { environment, asked, out } = await stage(t, {
    'POST /v1/region': { schema: 'idunn.region-done/v1', action: 'dismiss', subject: 'forum' },
    'GET /v1/region': { ...viewOf(forum(), []), troubles },
  });
  assert.equal(await run(environment(['region', 'dismiss', 'forum'])), 2);
  assert.doesNotMatch(JSON.stringify(asked), /dismiss/);
  assert.equal(await run(environment(['region', 'dismiss', 'forum', '--confirm', 'forum'])), 0);
  assert.equal(out.join(''), 'Deleted the old data of forum.\n');
});

test('a service that nobody can take, one that came back and one that still moves have exit codes', async (t) => {
  const stays = await follow(t, forum({ stays: 'web2 lacks /usr/bin/python3' }));
  assert.equal(await run(stays.environment(['drain', 'web1'], hurried())), 5);
  assert.match(stays.out.join(''), /stays on web1: web2 lacks \/usr\/bin\/python3\nweb1 still has forum/);
  const back = await follow(t, forum({ stamp: 3 }));
  assert.equal(await run(back.environment(['move', 'forum'], hurried())), 5);
  assert.match(back.out.join(''), /came back to web1/);
  const slow = await follow(t, forum({ state: 'unknown' }));
  assert.equal(await run(slow.environment(['move', 'forum', '--timeout', '1', '--json'], hurried())), 4);
  assert.match(slow.out.join(''), /"outcome":"moving","note":"waits for web1, which says nothing"/);
});

test('only the typed words declare an end, and they are about the facts that were shown', async (t) => {
  const facts = { machine: 'web1', runs: ['boot-1'], beat: 'w7', silentForMs: 124_000, routerAnswers: true };
  const { environment, asked, err } = await stage(t, {
    'POST /v1/region': { ...facts, services: ['forum'] },
    'GET /v1/region': viewOf(
      forum({ copiedAgoMs: 840_000, copiedByKind: { databasesAgoMs: 125_000, filesAgoMs: 840_000 } }),
    ),
  });
  const declared = (): unknown[] =>
    asked.map(({ body }) => body).filter((body) => /"ended"/.test(JSON.stringify(body)));
  const words = ['region', 'ended', 'web1'];
  assert.equal(await run(environment([...words, '--yes'])), 2);
  for (const typed of [null, '', 'yes', 'web2 is off']) {
    assert.equal(await run(environment(words, { ask: () => Promise.resolve(typed) })), 2);
  }
  assert.deepEqual(declared(), []);
  assert.match(
    err.join(''),
    /no heartbeat for 2 min 4 s\.\nITS ROUTER STILL ANSWERS.*\n {2}forum: database copied 2 min 5 s ago, files 14 min/,
  );
  assert.equal(await run(environment(words, { ask: () => Promise.resolve('web1 is off ') })), 0);
  assert.deepEqual(declared(), [{ action: 'ended', machine: 'web1', runs: ['boot-1'], beat: 'w7' }]);
});

test('a code on the command line is refused without being repeated or sent', async (t) => {
  const { environment, asked, err } = await stage(t, {});
  assert.equal(await run(environment(['region', 'join', 'idunn-region-1.secret', '--address', '10.0.0.2'])), 2);
  assert.doesNotMatch(err.join(''), /secret/);
  assert.deepEqual(asked, []);
});

test('an update is refused during a move, and goes ahead under a daemon from before regions', async (t) => {
  for (const [code, exit] of [
    ['move-open', 3],
    ['request-invalid', 0],
  ] as const) {
    const { environment } = await stage(t, { 'POST /v1/region': refuseWith({ code, reason: 'r', remedy: 'r' }) });
    assert.equal(await run(environment(['update', 'begin'])), exit);
  }
});

test('status says who waits for a silent machine, what to type, and what may be lost', () => {
  const style = styleOf({ variable: () => undefined }, { write: () => undefined, terminal: false, columns: 200 });
  const lost = { machine: 'web3', stamp: 1, fromMs: NOW_MS - 61_000, untilMs: NOW_MS - 58_000, exact: false };
  const view = viewOf(
    forum({ state: 'unknown', losses: [lost], copies: [{ machine: 'web2', state: 'warm', problem: null }] }),
    [machine('web1', { state: 'silent', silentForMs: 124_000, services: ['forum'] }), machine('web2')],
  );
  assert.deepEqual(renderRegion(view, [], NOW_MS, style), [
    'region fra  2 machines  bucket answers in 31 ms',
    '  web1  silent for 2 min 4 s. It is not confirmed off, so forum waits.',
    '        If you know that it is off: idunn region ended web1',
    '  web2  0 services  61 % free  this machine',
    '',
    '  forum  web1  unknown  copied 0.3 s ago  warm copy on web2',
    `${' '.repeat(24)}may be lost: writes on web3 from 12:04:59 UTC until 12:05:02 UTC, when it was seen off`,
  ]);
});

test('the footer of the status calls the machine by its name in the region', async (t) => {
  const daemon = { version: '0.1.0', pid: 7, startedAt: new Date(NOW_MS).toISOString() };
  const fleet = { fleet: 'main', machine: 'local', daemon, targets: [], faults: [], incidents: [] };
  const region = viewOf(forum(), [machine('web1'), machine('web2')]);
  const { environment, out } = await stage(t, { 'GET /v1/status': { ...fleet, region } });
  const piped = environment(['status']);
  await run({ ...piped, out: { ...piped.out, terminal: true } });
  assert.match(out.join(''), /fleet main on web2;/);
});

test('a bucket at Tigris gets a warning, because the race test cannot see its kind', () => {
  const tigris = ['https://t3.storage.dev/shop', 'shop.t3.storage.dev', 'https://fly.storage.tigris.dev/shop'];
  for (const url of tigris) assert.match(cautionsAbout(url).join(' '), /Single-region or Multi-region/);
  assert.deepEqual(cautionsAbout('https://s3.example.org/t3.storage.dev'), []);
});

test('before an end is declared, data in a database server is called neither copied nor lost', async (t) => {
  const facts = { machine: 'web1', runs: ['boot-1'], beat: 'w7', silentForMs: 124_000, routerAnswers: false };
  const { environment, err } = await stage(t, {
    'POST /v1/region': { ...facts, services: ['forum'] },
    'GET /v1/region': viewOf(forum({ storesInServer: 'all' })),
  });
  assert.equal(await run(environment(['region', 'ended', 'web1'], { ask: () => Promise.resolve('') })), 2);
  assert.match(err.join(''), /forum: its data stays in its database server\n/);
});
