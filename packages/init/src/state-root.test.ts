import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { stateRootOf } from './read-machine.ts';

test('a work tree does not become a state root, but stays one', () => {
  using fleet = mkdtempDisposableSync(join(tmpdir(), 'idunn-roots-'));
  const usual = join(fleet.path, 'data/notes');
  assert.equal(stateRootOf(fleet.path, 'notes'), usual);
  mkdirSync(join(usual, '.git'), { recursive: true });
  assert.equal(stateRootOf(fleet.path, 'notes'), `${usual}-state`);
  writeFileSync(join(usual, '.idunn-owner'), '');
  assert.equal(stateRootOf(fleet.path, 'notes'), usual);
});
