import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type RouteSettings, routeFiles } from '@idunn/drivers';
import { ask, contractOf } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { rig, value } from './lib/rig.ts';

const router = await rig({ after });
const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });

async function set(target: string, settings: Omit<RouteSettings, 'schema'>): Promise<void> {
  value(await files.write(target, { schema: 'idunn.route-settings/v1', ...settings }));
  value(await router.driver.reloadSettings(target));
}

const wanted = (): Promise<void> =>
  new Promise((resolve) => router.driver.subscribe((event) => event.kind === 'wanted' && resolve()));

test('a request waits for a sleeping member until the sleep ends, fails, or a successor is published', async () => {
  const contract = await contractOf({ name: 'sleepy', holdMs: 1 });
  const [one, two] = [await router.backend('one'), await router.backend('two')];
  await router.serve(contract, [one.member], 'sleepy');
  const enter = (phase: 'drowsy' | 'asleep' | 'failed') =>
    set('sleepy', { sleep: { phase, activations: [one.member.activation], since: 'now' } });
  const held = async (phase: 'drowsy' | 'asleep', end: () => Promise<unknown>) => {
    await enter(phase);
    const [noticed, before] = [wanted(), one.seen.length];
    const answer = ask(contract.listen.port, { method: 'POST', body: 'x' });
    await noticed;
    const metrics = await router.driver.metrics();
    const route = metrics.kind === 'seen' && metrics.value.routes.find(({ target }) => target === 'sleepy');
    assert.partialDeepStrictEqual(route, { heldNow: 1, sleeps: true, sent: before });
    await end();
    return answer;
  };
  assert.equal((await held('drowsy', () => set('sleepy', {}))).status, 200);
  assert.match((await held('asleep', () => enter('failed'))).body, /"wake-failed"/);
  assert.equal((await ask(contract.listen.port)).status, 503);
  assert.equal((await held('asleep', () => router.serve(contract, [two.member], 'sleepy'))).status, 200);
  assert.deepEqual([one.seen.length, two.seen.length], [1, 1]);
});

test('noindex marks the service’s answers, the router’s own and its redirect, and no other route’s', async () => {
  const [marked, plain, spare] = [
    await contractOf({ name: 'marked' }),
    await contractOf({ name: 'plain' }),
    await contractOf(),
  ];
  const { member } = await router.backend('one');
  const robots = async ({ port }: { port: number }) => {
    const { status, headers } = await ask(port);
    return [status, headers['x-robots-tag']];
  };
  await router.serve(marked, [member], 'marked');
  await router.serve(plain, [member], 'plain');
  await set('marked', { noindex: true });
  assert.deepEqual(await robots(plain.listen), [200, undefined]);
  assert.deepEqual(await robots(marked.listen), [200, 'noindex, nofollow']);
  await router.serve(marked, [], 'marked');
  assert.deepEqual(await robots(marked.listen), [503, 'noindex, nofollow']);
  const tls = { certificates: [pairIn(router.directory)] };
  await router.serve({ ...marked, tls, redirect: spare.listen }, [member], 'marked');
  assert.deepEqual(await robots(spare.listen), [308, 'noindex, nofollow']);
});
