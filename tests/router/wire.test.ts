import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ask, contractOf, memberAt, startBackend } from '@idunn/router/testing';
import { eventually, rig } from './lib/rig.ts';
import { Broken } from './lib/wire/broken.ts';
import { judge, REASONS } from './lib/wire/explained.ts';
import { generated } from './lib/wire/generated.ts';
import { record } from './lib/wire/record.ts';
import { REFUSED } from './lib/wire/refused.ts';
import { compareThrough, recorded } from './lib/wire/through-router.ts';

const router = await rig({ after });
const GENERATED = 100;
const BROKEN = 1_000;

test('client and service hear what they would without the router, but for what is explained', async (t) => {
  assert.ok(recorded.length >= 60, `${recorded.length} recorded conversations`);
  const pid = await router.pid();
  const live = await record((await served(t)).port);
  await ask(live.port, { method: 'POST', body: 'of this very Node' });
  const all = [
    ...recorded,
    ...REFUSED,
    { name: 'live', steps: await live.steps },
    ...Array.from({ length: GENERATED }, (_, seed) => generated(seed)),
  ];
  const { unexplained, explained } = await compareThrough(router, t, all);
  assert.deepEqual(unexplained, []);
  assert.deepEqual(
    [...REASONS].filter((why) => !explained.has(why)),
    [],
    'what explains nothing has no place in the table',
  );
  assert.equal(await router.pid(), pid);
});

test('whatever is said, and whoever leaves when, ends no router and leaves nothing open', async () => {
  const pid = await router.pid();
  const broken = new Broken(1);
  const contract = await contractOf({ name: 'broken' });
  await router.serve(contract, [memberAt('broken', await broken.listen())], 'broken');
  const routes = async () => {
    const metrics = await router.driver.metrics();
    return metrics.kind === 'seen' ? metrics.value.routes.filter(({ route }) => route === 'broken') : [];
  };
  for (let seed = 0; seed < BROKEN; seed++) {
    const conversation = seed % 2 === 0 ? generated(seed) : (recorded[seed % recorded.length] ?? generated(seed));
    await broken.talk(conversation, contract.listen.port, async () => void (await routes()));
  }
  await broken.close();
  await eventually('nothing is open', async () => (await routes())[0]?.members[0]?.open === 0);
  const [counted] = await routes();
  assert.ok(counted !== undefined && counted.requests > BROKEN / 2, `${counted?.requests} requests`);
  assert.equal(counted.faulted, 0);
  assert.equal(await router.pid(), pid);
});

test('a difference that nobody explained is one', () => {
  const lost = { what: 'answer: status', straight: '200', through: '502' };
  const named = { what: 'request: via', straight: null, through: '1.1 idunn' };
  assert.deepEqual(judge('any', [named, lost]).unexplained, [lost]);
});

async function served(t: { after(clean: () => unknown): void }): Promise<{ readonly port: number }> {
  const backend = await startBackend('live');
  t.after(() => backend.close());
  return backend.member.backend;
}
