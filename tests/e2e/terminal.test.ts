import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { Migrating } from './lib/migrations.ts';

const SCRIPT = '/usr/bin/script';
const INTERNAL = /\b(?:targets?|admitted|sealed|epoch|incarnation|observer|sha256)\b/i;

/** Types a command in the repository, at a terminal, and says yes to a question. Answers all that was drawn. */
function typed(fleet: Fleet, words: string): Promise<string> {
  const env = { ...process.env, LC_ALL: 'C.UTF-8', NODE: process.execPath, IDUNN: fleet.command };
  const options = { cwd: join(fleet.repository, 'src'), env: { ...env, IDUNN_FLEET: fleet.directory } };
  return new Promise((resolve) => {
    const line = `stty cols 160; "$NODE" "$IDUNN" ${words}`;
    const child = execFile(SCRIPT, ['-qefc', line, '/dev/null'], options, (_error, out) =>
      resolve(stripVTControlCharacters(out).replaceAll('\r', '')),
    );
    child.stdout?.on('data', (text: string) => text.includes('[Y/n]') && child.stdin?.write('y\r'));
  });
}

const stagesIn = (screen: string): string[] =>
  [...screen.matchAll(/ {2}([✔✖] [a-z ]+?) {2,}\d/g)]
    .map(([, stage = '']) => stage)
    .filter((one) => !/plan|slow/.test(one));

/** The command tells a rehearsal and a migration by the daemon's words for its waits; this test ties the two. */
test('a person at a terminal deploys without a name or a daemon, and reads stages, URL and status', {
  skip: needsGroups || (!existsSync(SCRIPT) && 'script is not installed'),
}, async (t) => {
  const fleet = await makeFleet(t);
  const world = new Migrating(fleet);
  await world.permit();
  const first = await typed(fleet, 'up');
  assert.match(first, /Start it\?/);
  assert.deepEqual(stagesIn(first), ['✔ build', '✔ start', '✔ switch'], first);
  assert.ok(first.endsWith(`→ ${fleet.url}\n`), first);

  await world.commit(2);
  await world.fault('fail');
  const failed = await typed(fleet, 'up');
  assert.deepEqual(stagesIn(failed), ['✔ build', '✔ rehearsal', '✖ migrate', '✔ roll back'], failed);
  for (const words of ['inspect', 'doctor', 'release list']) {
    assert.doesNotMatch(await typed(fleet, words), INTERNAL, words);
  }
  const operation =
    /idunn (inspect tx-\w+)/.exec(await typed(fleet, 'status'))?.[1] ?? assert.fail('no failure is shown');
  assert.match(await typed(fleet, operation), /deployment by .*\n +failed, and was rolled back/);
  assert.match(await typed(fleet, 'inspect --verbose'), INTERNAL);
  await world.fault(null);
  await fleet.commit({ NOTES: '' }, 'Keep notes\n\nWith a body.');
  const second = await typed(fleet, 'up');
  assert.deepEqual(stagesIn(second), ['✔ build', '✔ rehearsal', '✔ migrate', '✔ start', '✔ switch'], second);
  assert.doesNotMatch(second, /what to do/);
  assert.match(
    await typed(fleet, 'status'),
    /^ghostlight {2}✔ healthy {2}\w{7} Keep notes {2}http:\S+ {2}.*\n {2}could be lost: everything .*\n\nfleet /,
  );
  assert.match(await typed(fleet, 'restart --verbose'), /✔ route-observed[^]*admitted: ghostlight/);
});

test('doctor finds the observer just after the daemon’s first start', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const answer = await fleet.client.doctor();
  assert.ok(answer.ok);
  assert.equal(answer.value.checks.find(({ check }) => check === 'observer')?.verdict, 'good');
});
