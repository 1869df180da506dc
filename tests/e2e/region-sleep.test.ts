import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { copiedSince, declareEnded, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { type Host, NO_REGION } from './lib/region.ts';
import { bindDiary, type Diary, visit } from './lib/region-diary.ts';
import { until } from './lib/until.ts';

const DIARY: Diary = { name: 'diary', port: 8_081, hasStore: true, binding: 'route.sleep_after = "3s"' };
const CLOCK: Diary = { ...DIARY, name: 'clock', port: 8_082, cron: '* * * * *' };

const notesOn = async (host: Host, { name }: Diary): Promise<readonly string[]> =>
  (await readFile(host.path(`/srv/${name}/pages/notes`), 'utf8')).trim().split('\n');

test('a service that sleeps in a region', { skip: NO_REGION }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  /** Asks the home, because another member may not have heard of the last wake yet. */
  const sleepsOn = (home: Host, { name }: Diary = DIARY): Promise<unknown> =>
    until(
      () => home.client().status(name),
      (status) => {
        const service = status.ok && status.value.region && serviceIn(status.value.region, name);
        const isAsleep = status.ok && status.value.targets[0]?.health === 'asleep';
        return isAsleep && !!service && service.home === home.name && service.settled && service.asleep === true;
      },
      { againMs: 200 },
    );
  const deployAndSleep = async (diary: Diary): Promise<void> => {
    await bindDiary(web1, diary);
    await web1.sh(`idunn up ${diary.name}`);
    await sleepsOn(web1, diary);
  };
  await deployAndSleep(DIARY);

  await t.test('it moves, and is drained back, without a start; status and region say that it sleeps', async () => {
    const notes = await notesOn(web1, DIARY);
    await web1.sh('idunn move diary web2 --timeout 120');
    await sleepsOn(web2);
    assert.match(await web1.sh('idunn status diary'), /asleep/);
    assert.match(await web1.sh('idunn status'), /diary +web2 +asleep/);
    assert.deepEqual(await notesOn(web2, DIARY), notes);
    await web1.sh('idunn drain web2 --timeout 120; idunn drain web2 --end');
    await sleepsOn(web1);
    assert.deepEqual(await notesOn(web1, DIARY), notes);
  });

  await t.test('a request to the other member wakes it, also after a boot of its home', async () => {
    const notes = await notesOn(web1, DIARY);
    await web1.reboot();
    await stage.until('its new boot has the claim', (view) => serviceIn(view, 'diary')?.came?.how === 'rebooted');
    await sleepsOn(web1);
    assert.equal(await visit(web2, DIARY), `hello: ${[...notes, 'start web1'].join(', ')} 200`);
  });

  await t.test('a request in the middle of a move waits, and is answered', async () => {
    await sleepsOn(web1);
    const moved = web1.run(['idunn', 'move', 'diary', 'web2', '--timeout', '120']);
    await until(
      () => web1.client().status(),
      (status) => status.ok && status.value.targets.some(({ down }) => down?.left === true),
      { againMs: 5 },
    );
    const answers = await Promise.all([visit(web1, DIARY), visit(web2, DIARY)]);
    for (const answer of answers) assert.match(answer, /start web2 200$/);
    assert.equal((await moved).code, 0);
  });

  await t.test('a changed variable and a down reach it where it has not run yet', async () => {
    await sleepsOn(web2);
    await web1.sh('idunn move diary web1 --timeout 120; idunn env set diary GREETING=hei');
    assert.match(await visit(web2, DIARY), /^hei: /);
    await sleepsOn(web1);
    await web1.sh('idunn move diary web2 --timeout 120; idunn down diary');
    await stage.until('it is down', (view) => serviceIn(view, 'diary')?.state === 'down');
    assert.match(await visit(web1, DIARY), / 503$/);
    await web1.sh('idunn move diary web1 --timeout 120; idunn up diary; idunn move diary web2 --timeout 120');
  });

  await t.test('the time of a job wakes a service on a home where it has never run', async () => {
    await deployAndSleep(CLOCK);
    const readNotes = (host: Host) => () => notesOn(host, CLOCK);
    await until(readNotes(web1), (notes) => notes.includes('job web1'), { limitMs: 90_000 });
    await sleepsOn(web1, CLOCK);
    await web1.sh('idunn move clock web2 --timeout 120');
    assert.match(await web2.sh('idunn history clock'), /arrive .*asleep/);
    const notes = await until(readNotes(web2), (now) => now.includes('job web2'), { limitMs: 90_000 });
    assert.deepEqual(notes.slice(-2), ['start web2', 'job web2']);
    await web1.sh('idunn down clock');
  });

  await t.test('it fails over without a start, and the next request finds all its data', async () => {
    assert.match(await visit(web2, DIARY), /start web2 200$/);
    await sleepsOn(web2);
    const notes = await notesOn(web2, DIARY);
    await copiedSince(web2, 'diary', Date.now());
    await web2.powerOff();
    await stage.until('web2 is silent', ({ machines }) => machines.some(({ state }) => state === 'silent'));
    await declareEnded(stage, web2);
    await sleepsOn(web1);
    assert.deepEqual(await notesOn(web1, DIARY), notes);
    assert.equal(await visit(web1, DIARY), `hei: ${[...notes, 'start web1'].join(', ')} 200`);
  });
});
