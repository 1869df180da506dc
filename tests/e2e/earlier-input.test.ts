import assert from 'node:assert/strict';
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PlanAnswer, Upgrade } from '@idunn/client';
import { addWrapped, NOTES } from '../../proofs/lib/wrapped.ts';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { lacksRelease, runByRelease } from './lib/released.ts';

const job = (path: string, id: string, when: string): string =>
  `\n[[job]]\nid = "${id}"\ninterpreter = "node"\npath = "${path}"\n${when}\n`;

test('upgrade names what changes for the files of 56900372', { skip: lacksRelease('56900372') }, async (t) => {
  const fleet = await runByRelease(await makeFleet(t), '56900372');
  const idunn = async (code: number, ...words: readonly string[]): Promise<string> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + (words.includes('--json') ? '' : ran.err);
  };
  const changes = async (): Promise<string[]> => {
    const answer = JSON.parse(await idunn(0, 'upgrade', '--check', '--json')) as Upgrade;
    return (answer.changes ?? []).map(({ service, kind, text }) => `${service} ${kind} ${text}`);
  };
  await addWrapped(fleet, NOTES, Number(new URL(fleet.url).port) + 19);
  const jobs = [
    job('src/job.mjs', 'spring', 'schedule = "0 0 9 ? * 2"'),
    job('src/job.mjs', 'zoned', 'schedule = "0 0 */2 * 1"\ntime_zone = "BST"'),
  ];
  await appendFile(join(fleet.repository, 'deployment/idunn/recipe.toml'), jobs.join(''));
  await appendFile(join(fleet.repository, 'deployment/notes.toml'), job('job.mjs', 'aws', 'schedule = "0 12 ? * 2 *"'));
  await fleet.commit({ 'src/job.mjs': '', 'notes/job.mjs': '' });
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[source]\n', '$&push = true\n'));
  await fleet.daemon();
  await Promise.all([idunn(0, 'up', 'ghostlight'), idunn(0, 'up', 'notes', '--from', fleet.repository)]);
  // Only the live recipe counts, not the newest.
  await fleet.edit('deployment/notes.toml', (text) => text.replace('0 12 ? * 2 *', '@yearly'));
  fleet.command = IDUNN;

  await t.test('--check names it for each service', async () => {
    const named = (await changes()).join('\n');
    assert.match(named, /^ghostlight warning job spring: .*"0 9 \* \* 2"/m);
    assert.match(named, /^ghostlight warning job zoned: .*Asia\/Dhaka/m);
    assert.match(named, /^ghostlight behaviour job zoned: .* both day and weekday/m);
    assert.match(named, /^notes refused deployment\/notes.toml:\d+: .*AWS/m);
    assert.doesNotMatch(named, /ghostlight refused|unchecked|503/);
  });

  await t.test('a notifier that would keep the daemon from starting is refused first', async () => {
    const file = join(fleet.directory, 'fleet.toml');
    const before = await readFile(file, 'utf8');
    await appendFile(file, '\n[[notify]]\nid = "chat"\nwebhook = "http://ada:word@chat.invalid/"\n');
    assert.match(await idunn(3, 'upgrade', '--check'), /chat would send its credentials over http/);
    await writeFile(file, before);
  });

  await t.test('the upgrade names it before it stops the daemon, and says what it could not read', async () => {
    await rm(join(fleet.work, 'cache/git'), { recursive: true });
    const output = await idunn(0, 'upgrade');
    assert.match(output, /ghostlight: job spring[^]*not be checked:\n +ghostlight, notes: [^]*stopping the daemon/);
  });

  await t.test('plan and up accept the recipe with its old meaning, and warn', async () => {
    const plan = JSON.parse(await idunn(0, 'plan', 'ghostlight', '--json')) as PlanAnswer;
    const times = plan.upcoming?.find(({ job }) => job === 'spring')?.times ?? [];
    assert.deepEqual(
      times.map((time) => new Date(time).toUTCString().replace(/,.*\d{4}/, '')),
      Array.from({ length: 3 }, () => 'Tue 09:00:00 GMT'),
    );
    const warned = /warning: job spring: [^]*job zoned: /;
    assert.match(await idunn(0, 'plan', 'ghostlight'), warned);
    assert.match(await idunn(0, 'up', 'ghostlight'), warned);
    assert.match(await idunn(0, 'up', 'ghostlight'), /unchanged[^]*warning: job spring: /);
    assert.match(await idunn(0, 'up', 'ghostlight', '--at', '03:00', '--time-zone', 'BST'), /warning: .*Asia\/Dhaka/);
  });
});
