import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commitOf, refOf } from '../world/sources.ts';
import { SiteRun, type SiteScenario, type SiteStep, TARGET } from './testing/site-run.ts';

async function run(steps: readonly SiteStep[], at: SiteScenario['at'] = {}): Promise<SiteRun> {
  const done = await new SiteRun({ seed: 1, steps, at, inRegion: true }).run();
  assert.deepEqual(done.disk.violations, [], JSON.stringify({ steps, at }));
  return done;
}

const outcomesOf = async (...steps: SiteStep[]): Promise<string> => (await run(steps)).outcomes.join();

const servedBy = ({ disk, world }: SiteRun): string | undefined =>
  disk.isRouted
    ? world.releases.get(disk.directories.get(disk.named ?? '')?.release ?? 'sha256:')?.revision
    : undefined;

for (const injectedFault of ['die-before', 'die-after', 'lost', 'reboot'] as const) {
  test(`I6: a site enters a region, leaves and arrives through ${injectedFault} at each point`, async () => {
    const steps = ['up 1', 'leave', 'arrive 2'] as const;
    const { points } = await run(steps);
    for (let point = 1; point <= points; point += 1) {
      const done = await run(steps, { [point]: injectedFault });
      assert.deepEqual(
        [point, done.outcomes.join(), servedBy(done)],
        [point, 'admitted,moved,moved', commitOf(TARGET, refOf('good', 2))],
      );
    }
  });
}

test('R1: a deployment that loses the claim before its flip ends, and the site stays as it was', async () => {
  const { points } = await run(['up 1']);
  const done = await run(['up 1', 'freeze for a while', 'up 2'], { [points + 12]: 'lose the claim' });
  assert.deepEqual([done.outcomes.at(-1), done.disk.served.length], ['aborted: service-elsewhere', 1]);
});

test('no freeze delays the arrival of a site, but a revocation refuses it (I13)', async () => {
  const [free, frozen] = [await run(['arrive 1']), await run(['freeze for a while', 'arrive 1'])];
  assert.deepEqual(
    [servedBy(frozen), frozen.time.nowMs - free.time.nowMs < 1_000],
    [commitOf(TARGET, refOf('good', 1)), true],
  );
  assert.equal(
    await outcomesOf('up 1', 'leave', 'revoke the newest build', 'arrive 1'),
    'admitted,moved,release-revoked',
  );
});

test('a rollback does not guess what another member served', async () => {
  assert.match(await outcomesOf('up 1', 'up 2', 'leave', 'arrive 3', 'rollback'), /nothing-to-roll-back$/);
  assert.equal(
    servedBy(await run(['up 1', 'up 2', 'leave', 'arrive 2', 'rollback'])),
    commitOf(TARGET, refOf('good', 1)),
  );
});

test('a repeated arrival changes nothing', async () => {
  const { outcomes, disk } = await run(['arrive 1', 'arrive 1']);
  assert.deepEqual(
    [outcomes.join(), disk.served.length, [...disk.transactions.values()].at(-1)?.result?.outcome],
    ['moved,moved', 1, 'unchanged'],
  );
});
