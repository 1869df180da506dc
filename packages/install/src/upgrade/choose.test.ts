import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseMove, isBefore, type RequestedVersion } from './choose.ts';
import type { KeptVersion } from './versions.ts';

const kept = (version: string, build: string): KeptVersion => ({
  version,
  build,
  kind: 'package',
  root: '/',
  storeFormat: 1,
});
const [RUNNING, PREVIOUS] = [kept('0.10.0', 'running'), kept('0.10.0', 'previous')];

function chosen(requested: RequestedVersion, previous: KeptVersion | null = PREVIOUS): string {
  const move = chooseMove({ pending: null, from: RUNNING, answers: true, fallback: RUNNING, previous }, requested);
  return move.ok ? move.value.to.build : move.refusal.code;
}

test('another build of the same version is an upgrade', () => {
  assert.equal(chosen({ kind: 'own', version: kept('0.10.0', 'other') }), 'other');
});

test('a command that was left behind does not take the fleet back, unless its package is named', () => {
  for (const version of [PREVIOUS, kept('0.9.1', 'lower')]) {
    assert.equal(chosen({ kind: 'own', version }), 'upgrade-to-older');
    assert.equal(chosen({ kind: 'named', version }), version.build);
  }
});

test('commits follow their release in the order of their time, whatever their hashes', () => {
  const ordered = [
    '0.9.0',
    '0.9.0+20270103T0320.ffffffff',
    '0.9.0+20270103T0321.00000000.modified',
    '0.9.0+20280101T0000.12345678',
    '0.10.0',
    '0.10.0+unknown',
  ];
  for (const [at, version] of ordered.entries()) {
    assert.deepEqual(
      ordered.filter((other) => isBefore(other, version)),
      ordered.slice(0, at),
    );
  }
});

test('builds whose order is not known may replace each other', () => {
  const minute = '0.9.0+20270103T0320';
  for (const other of [`${minute}.00000000`, `${minute}.ffffffff.modified`, '0.9.0+unknown']) {
    assert.ok(!isBefore(`${minute}.ffffffff`, other) && !isBefore(other, `${minute}.ffffffff`), other);
  }
});

test('the way back needs a version that is kept', () => {
  assert.equal(chosen({ kind: 'back' }), 'previous');
  assert.equal(chosen({ kind: 'back' }, null), 'no-way-back');
});
