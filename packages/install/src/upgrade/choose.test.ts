import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseMove, type Wish } from './choose.ts';
import type { KeptVersion } from './versions.ts';

const kept = (version: string, build: string): KeptVersion => ({
  version,
  build,
  kind: 'package',
  root: '/',
  storeFormat: 1,
});
const [RUNNING, PREVIOUS] = [kept('0.10.0', 'running'), kept('0.10.0', 'previous')];

function chosen(wish: Wish, previous: KeptVersion | null = PREVIOUS): string {
  const move = chooseMove({ pending: null, from: RUNNING, answers: true, fallback: RUNNING, previous }, wish);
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

test('the way back needs a version that is kept', () => {
  assert.equal(chosen({ kind: 'back' }), 'previous');
  assert.equal(chosen({ kind: 'back' }, null), 'no-way-back');
});
