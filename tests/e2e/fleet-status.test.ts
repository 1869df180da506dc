import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { Status, TargetStatus } from '@idunn/client';
import { addSleepers } from '../../proofs/lib/sleepers.ts';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

/** These move with the clock, or with every report. Only the status of one target has `lastHour`. */
const MOVING = new Set(['observedAt', 'readAt', 'sequence', 'since', 'nextAttemptAt', 'until', 'lastHour']);
const still = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (name, field: unknown) => (MOVING.has(name) ? undefined : field)));
const codesOf = ({ incidents }: TargetStatus): string[] => incidents.map(({ code }) => code);

test('the status of all shows each change at once, and equals what is read anew', async (t) => {
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  await addSleepers(fleet, 3, () => undefined);
  const run = async (...words: string[]) => assert.equal((await fleet.idunn(...words)).code, 0, words.join(' '));
  async function status(target?: string): Promise<Status> {
    const answer = await fleet.client.status(target);
    return answer.ok ? answer.value : assert.fail(answer.refusal.reason);
  }
  const of = async (name: string): Promise<TargetStatus> =>
    (await status()).targets.find(({ target }) => target === name) ?? assert.fail(`${name} is not listed`);
  const isSettled = ({ targets }: Status): boolean =>
    targets.every(({ admitted, health }) => admitted === null || health === 'healthy');
  /** The status of one target reads everything anew. If the fleet changes in between, both are read again. */
  async function assertAsAnew(): Promise<void> {
    const read = async () => {
      const { targets } = await status();
      const each = await Promise.all(targets.map(async ({ target }) => (await status(target)).targets[0]));
      return [still(targets), still(each), still((await status()).targets)];
    };
    const [all, each] = await until(read, ([before, , after]) => isDeepStrictEqual(before, after));
    assert.deepEqual(all, each);
  }
  const first = (await until(status, isSettled)).targets.find(({ target }) => target === 'sleeper-1');
  await assertAsAnew();

  const repository = join(fleet.work, 'sleepers-0');
  await writeFile(join(repository, 'app/version'), '2');
  const revision = commitAll(repository, 'Another version');
  await run('up', 'sleeper-1');
  assert.equal((await of('sleeper-1')).admitted?.revision, revision);
  await run('rollback', 'sleeper-1');
  const back = await of('sleeper-1');
  assert.deepEqual([back.admitted?.revision, back.asked?.rollback], [first?.admitted?.revision, true]);
  await run('down', 'sleeper-3');
  assert.equal((await of('sleeper-3')).desired, 'down');
  await assertAsAnew();

  await run('freeze', 'engage', 'sleeper-2', '--reason', 'release day');
  await run('hold', 'engage', '--fleet', '--reason', 'repairs');
  const stopped = await of('sleeper-2');
  assert.deepEqual([stopped.freezes[0]?.reason, stopped.hold?.reason], ['release day', 'repairs']);
  const freeze = join(fleet.work, 'state/freezes/sleeper-2.json');
  await writeFile(freeze, 'torn');
  assert.ok(codesOf(await of('sleeper-2')).includes('stop-unreadable'));
  await assertAsAnew();
  await rm(freeze);

  const pid = stopped.admitted?.processes[0]?.pid ?? assert.fail('it does not run');
  process.kill(pid, 'SIGKILL');
  await until(
    () => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => ''),
    (words) => words === '',
  );
  await until(
    () => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => ') Z '),
    (line) => line.includes(') Z '),
  );
  const killed = await of('sleeper-2');
  assert.deepEqual([killed.admitted?.processes, killed.incarnations[0]?.ready], [[], null]);
  await assertAsAnew();

  process.kill((await of('observer')).admitted?.processes[0]?.pid ?? assert.fail('no observer runs'), 'SIGKILL');
  await until(
    () => of('observer'),
    (observer) => codesOf(observer).includes('continuity-held'),
  );
  const unobserved = await of('sleeper-1');
  assert.deepEqual([unobserved.health, unobserved.incarnations[0]?.ready], ['unknown', null]);
  await assertAsAnew();
  await run('hold', 'clear', '--fleet');
  await until(status, isSettled);

  const binding = join(fleet.directory, 'bindings/sleeper-1.toml');
  const text = await readFile(binding, 'utf8');
  await writeFile(binding, `${text}nonsense`);
  assert.deepEqual(
    (await status()).faults.map(({ file }) => file),
    [binding],
  );
  await writeFile(binding, text);
  assert.deepEqual((await status()).faults, []);
  await writeFile(join(fleet.directory, 'bindings/new.toml'), text.replace('"sleeper-1"', '"new"'));
  assert.equal((await of('new')).health, 'never-run');

  // A new daemon has kept nothing.
  const kept = still((await until(status, isSettled)).targets.filter(({ target }) => target !== 'observer'));
  process.kill(daemon, 'SIGKILL');
  daemon = await fleet.daemon();
  const anew = await until(status, isSettled);
  assert.equal(anew.daemon.pid, daemon);
  assert.deepEqual(still(anew.targets.filter(({ target }) => target !== 'observer')), kept);

  const own = join(fleet.runtime, 'own');
  const tickets = (await readdir(own)).map((name) => join(own, name, 'ticket.json'));
  const texts = await Promise.all(tickets.map((file) => readFile(file, 'utf8').catch(() => '')));
  const at = texts.findIndex((one) => one.includes(String(back.admitted?.activation)));
  const [ticket, whole] = [tickets.at(at) ?? '', texts.at(at) ?? ''];
  await writeFile(ticket, 'torn');
  assert.deepEqual(codesOf(await of('sleeper-1')), ['incumbent-unseen']);
  await assertAsAnew();
  await writeFile(ticket, whole);
});
