import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fitting, type ProjectShape, withoutUnfit } from './selection.ts';
import { changedSettings, type FailedRound, isKnown, nextStep, refusalOf, type StartFailure } from './verdict.ts';

const needing = (name: string) => ({ depends_on: { [name]: { condition: 'service_started' } } });
const shape: ProjectShape = {
  model: { services: { web: needing('db'), db: {}, worker: needing('db'), tunnel: {}, stats: needing('tunnel') } },
  website: 'web',
  changed: ['web', 'worker'],
};
const at = (kind: StartFailure['kind'], service: string | null, line = ''): StartFailure => ({
  kind,
  service,
  because: `${service} failed`,
  lastLines: [line],
});

function after(failure: StartFailure, live: FailedRound['live'], hasStandIns = false): string {
  const next = nextStep({ failure, live, shape, leftOut: new Map(), hasStandIns });
  return typeof next === 'string' ? next : `without ${[...next.keys()].join(' ')}`;
}

test('a failure that the live version does not share refuses the deployment', () => {
  assert.equal(after(at('ended', 'db'), 'passed'), 'refuse');
  assert.equal(after(at('late', 'web', 'ENOTFOUND'), 'passed'), 'refuse');
  assert.equal(after(at('ended', 'db'), at('late', 'web')), 'refuse');
});

test('a project whose live version fails alike is not tried', () => {
  assert.equal(after(at('ended', 'web'), at('ended', 'web')), 'untried');
  assert.equal(after(at('late', 'web'), at('ended', 'db')), 'untried');
  assert.equal(after(at('ended', 'web', 'getaddrinfo EAI_AGAIN'), at('late', 'web')), 'untried');
});

test('a side container that works on no copy does not keep the rest from being tried', () => {
  assert.equal(after(at('ended', 'db'), at('ended', 'tunnel')), 'without tunnel stats');
  assert.deepEqual([...withoutUnfit(shape, ['db', 'stats', 'gone']).keys()], ['stats']);
});

test('without a live version, only an exit that the isolation does not explain refuses', () => {
  assert.equal(after(at('ended', 'db'), 'none'), 'refuse');
  assert.equal(after(at('ended', 'db'), 'none', true), 'untried');
  assert.equal(after(at('ended', 'web', 'Network is unreachable'), 'none'), 'untried');
});

test('only a wait for the same container is known from the last trial', () => {
  assert.ok(isKnown(at('late', 'web'), at('late', 'web')));
  assert.ok(!isKnown(at('late', 'db'), at('late', 'web')));
  assert.ok(!isKnown(at('ended', 'web'), at('ended', 'web')));
});

test('with less memory, fewer containers start, and at last none', () => {
  const live = new Map(Object.keys(shape.model.services).map((name) => [name, 100 * 2 ** 20]));
  const leftOutAt = (mib: number) => {
    const choice = fitting(shape, new Map(), live, mib * 2 ** 20);
    return typeof choice === 'string' ? choice : [...choice.keys()].join(' ');
  };
  assert.deepEqual([700, 500, 400].map(leftOutAt), ['', 'tunnel stats', 'worker tunnel stats']);
  assert.equal(leftOutAt(200), 'a copy needs about 216 MiB of memory, and the machine can spare 72 MiB');
  assert.equal(after(at('room', null), 'passed'), 'without tunnel stats');
});

test('a refusal names the network only where that may help', () => {
  assert.match(refusalOf('shop', at('ended', 'web', 'EAI_AGAIN'), false).remedy, /network = true/);
  assert.doesNotMatch(refusalOf('shop', at('ended', 'db', 'incompatible'), false).remedy, /network/);
});

test('the advice begins with the values that the live version lacks', () => {
  const key = { name: 'key', storedFor: 'shop', variables: ['KEY'] };
  const same = { name: 'same', storedFor: 'shop' };
  const live = {
    environment: { A: { literal: '1' }, B: { literal: '1' } },
    secrets: [same, { ...key, storedAs: 'key@1' }],
  };
  const next = { environment: { ...live.environment, B: { literal: '2' } }, secrets: [same, key] };
  const { remedy } = refusalOf('shop', at('late', 'web'), false, changedSettings(live, next));
  assert.match(remedy, /^Check the new value of B, KEY first/);
});

test('with less memory, further websites stay longer than other containers, and a changed one stays to the end', () => {
  const live = new Map(Object.keys(shape.model.services).map((name) => [name, 100 * 2 ** 20]));
  const leftOutAt = (mib: number, changed: readonly string[]) => {
    const choice = fitting({ ...shape, further: ['tunnel'], changed }, new Map(), live, mib * 2 ** 20);
    return typeof choice === 'string' ? 'all' : [...choice.keys()].join(' ');
  };
  assert.deepEqual(
    [600, 500, 400].map((mib) => leftOutAt(mib, ['worker'])),
    ['stats', 'worker stats', 'worker tunnel stats'],
  );
  assert.equal(leftOutAt(400, ['tunnel']), 'all');
});
