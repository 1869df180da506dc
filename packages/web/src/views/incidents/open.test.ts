import assert from 'node:assert/strict';
import { test } from 'node:test';
import { actionsIn } from '../../actions/action.ts';
import { commandsIn, openOnes } from './open.ts';

const incident = (subject: string, code: string, since: string) => ({ subject, code, since, detail: '', remedy: '' });

test('each open incident stands once: the fleet’s first, then the oldest', () => {
  const live = [incident('shop', 'job-failed', '3'), incident('_fleet', 'store-fault', '4')];
  const recorded = [incident('shop', 'job-failed', '2'), incident('web2', 'region-trouble', '1')];
  assert.deepEqual(openOnes(live, recorded), [live[1], recorded[1], live[0]]);
});

test('a remedy’s commands are completed by the subject, or left out', () => {
  const of = (remedy: string, subject = 'shop') =>
    commandsIn(remedy, subject, (word) => /^(shop|observer)$/.test(word));
  assert.deepEqual(of('idunn logs shows why, and idunn restart starts it.'), ['idunn logs shop', 'idunn restart shop']);
  assert.deepEqual(of('Read idunn logs TARGET --process JOB. idunn job run starts one.'), [
    'idunn logs shop --process JOB',
  ]);
  assert.deepEqual(of('Run idunn doctor; idunn up publishes the route again.'), ['idunn doctor', 'idunn up shop']);
  assert.deepEqual(of('Run idunn status to check it, or idunn restart observer.', '_fleet'), [
    'idunn status',
    'idunn restart observer',
  ]);
  assert.deepEqual(of('See idunn backup --list.'), ['idunn backup shop --list']);
  assert.deepEqual(of('Run idunn cancel batch:7, or idunn cancel BATCH.'), ['idunn cancel batch:7']);
  assert.deepEqual(of('Run idunn restart, idunn upgrade or idunn expire.', '_fleet'), []);
});

test('a rollback keeps the release that it names, and a chain of commands is never split', () => {
  const back = 'idunn rollback shop --to 0123456789ab';
  const chain = `Or go back: idunn down shop && idunn restore shop --from /b/1 && ${back}`;
  assert.deepEqual(
    commandsIn(`To go back: ${back}`, 'shop', () => true),
    [back],
  );
  assert.deepEqual(actionsIn(back, 'shop'), [{ kind: 'rollback', target: 'shop', to: '0123456789ab' }]);
  assert.deepEqual([...commandsIn(chain, 'shop', () => true), ...actionsIn(chain, 'shop')], []);
});
