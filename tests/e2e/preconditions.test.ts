import assert from 'node:assert/strict';
import { test } from 'node:test';
import { valueOf } from '../../proofs/lib/canary.ts';
import { addPlain } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

test('preconditions hold at the switch, and a receipt names the release and the route’s generation', async (t) => {
  const fleet = await makeFleet(t);
  await addPlain(fleet, 'web', 20);
  await fleet.daemon();
  const must = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  const status = async () => valueOf(await fleet.client.status('web'));
  await must('up', 'web');

  // A freeze holds the earlier deployment, so the numbers stay the same until the later command is accepted.
  const commit = await fleet.commit({ 'web/version': '2' });
  await must('freeze', 'engage', 'web', '--reason', 'not yet');
  const earlier = { kind: 'up', operationId: 'earlier', target: 'web', ref: null } as const;
  const accepted = valueOf(await fleet.client.command(earlier));
  assert.equal(accepted.switched, undefined);
  const seen = await until(status, ({ targets }) => /freeze/.test(targets[0]?.transaction?.waitingOn?.what ?? ''));
  const numbers = [`--if-generation=${seen.targets[0]?.generation}`, `--if-state=${seen.stateVersion}`];
  const later = fleet.idunn('down', 'web', ...numbers);
  await until(status, ({ targets }) => targets[0]?.queued.length === 1);
  await must('freeze', 'clear', 'web');
  const { code, out, err } = await later;
  assert.equal(code, 3, out + err);
  assert.match(out + err, /Since the preconditions were read, web switched to another release/);

  const { targets, stateVersion = 0 } = await status();
  const { admitted, route, desired } = targets[0] ?? assert.fail();
  assert.equal(desired, 'up');
  assert.ok((route?.generation ?? 0) > (seen.targets[0]?.route?.generation ?? Infinity));
  // The return of the earlier desired state has raised the state version once more.
  const switched = {
    release: admitted?.release,
    revision: commit,
    routeGeneration: route?.generation,
    stateVersion: stateVersion - 1,
  };
  assert.deepEqual(valueOf(await fleet.client.command(earlier)), { ...accepted, repeated: true, switched });
  assert.deepEqual(JSON.parse(await must('inspect', accepted.transaction, '--json')).value.switched, switched);

  const next = await fleet.commit({ 'web/version': '3' });
  const line = JSON.parse((await must('up', 'web', '--json')).trim().split('\n').at(-1) ?? '');
  const now = (await status()).targets[0];
  assert.deepEqual(
    [line.switched.release, line.switched.revision, line.switched.routeGeneration],
    [now?.admitted?.release, next, now?.route?.generation],
  );
});
