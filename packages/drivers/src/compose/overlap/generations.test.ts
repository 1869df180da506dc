import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RUN_LABEL } from '../run/services.ts';
import { numbersBeside } from '../run/subnets.ts';
import { sortGenerations } from './generations.ts';

/** A container is written as `SERVICE@VERSION`. */
function sorted(version: string, ids: readonly string[], { own, other }: { own?: string; other?: string }) {
  const labels = (digest: string) => ({ labels: { [RUN_LABEL.digest]: digest } });
  const model = { services: { web: labels(version), worker: labels(version), db: labels('1') } };
  const found = ids.map((id) => ({ id, service: id.slice(0, -2), isRunning: true, ...labels(id.slice(-1)) }));
  const { kept, leaving, spared } = sortGenerations(model, found, {
    own: own?.split(' ') ?? [],
    other: other?.split(' ') ?? [],
  });
  return [[...kept].toSorted().join(), leaving.map(({ id }) => id).join(), spared.map(({ id }) => id).join()];
}

test('C1: a start spares only the website of an activation that is leaving', () => {
  const old = ['web@1', 'worker@1', 'db@1'];
  assert.deepEqual(sorted('2', old, {}), ['db', 'web@1,worker@1', '']);
  assert.deepEqual(sorted('2', old, { other: 'web@1' }), ['db', 'worker@1', 'web@1']);
  assert.deepEqual(sorted('2', ['web@1', 'web@2'], { other: 'web@1' }), ['web', '', 'web@1']);
  assert.deepEqual(sorted('1', old, { other: 'web@1' }), ['db,web,worker', '', '']);
});

test('C1: a start spares each changed website, and takes over an unchanged one', () => {
  const old = ['web@1', 'worker@1', 'db@1'];
  assert.deepEqual(sorted('2', old, { other: 'web@1 worker@1 db@1' }), ['db', '', 'web@1,worker@1']);
});

test('another number of containers replaces none of those that stay', () => {
  const labels = { [RUN_LABEL.digest]: 'same' };
  const found = ['a', 'b', 'c'].map((id) => ({ id, service: 'worker', isRunning: true, labels }));
  const scaled = (scale: number) => sortGenerations({ services: { worker: { scale, labels } } }, found, undefined);
  assert.deepEqual([scaled(4).kept.size, scaled(4).leaving], [0, []]);
  assert.deepEqual([scaled(2).kept.size, scaled(2).leaving], [1, found.slice(2)]);
});

test('the way back keeps its own website, even if a changed secret makes the failed one look current', () => {
  for (const version of ['1', '2']) {
    assert.deepEqual(sorted(version, ['web@1', 'web@2'], { own: 'web@1' }), ['web', 'web@2', '']);
    assert.deepEqual(sorted(version, ['web@1', 'web@2'], { own: 'web@1', other: 'web@2' }), ['web', '', 'web@2']);
  }
});

test('a second website gets a free address, and the way back restores the first', () => {
  const subnets = { default: '172.27.9.0/24' };
  const at = (last: number) => ({ service: 'web', addresses: { network: `172.27.9.${last}` } });
  assert.deepEqual(numbersBeside({ web: 2, db: 3 }, subnets, { kept: [], spared: [at(2)] }), { web: 127, db: 3 });
  assert.deepEqual(numbersBeside({ web: 127 }, subnets, { kept: [], spared: [at(2)] }), { web: 127 });
  assert.deepEqual(numbersBeside({ web: 127 }, subnets, { kept: [], spared: [at(127)] }), { web: 126 });
  assert.deepEqual(numbersBeside({ web: 127 }, subnets, { kept: [at(2)], spared: [at(127)] }), { web: 2 });
  assert.deepEqual(numbersBeside({ web: 2, api: 127 }, subnets, { kept: [], spared: [at(2), at(127)] }), {
    web: 126,
    api: 125,
  });
});
