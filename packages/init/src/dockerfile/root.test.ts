import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapsIdsOf } from './read-engine.ts';
import { rootFindings } from './root.ts';

function verdict(...machine: Parameters<typeof mapsIdsOf>): string {
  const mapsIds = mapsIdsOf(...machine);
  const engine = { socket: '/engine.sock', answers: true, ...(mapsIds !== undefined && { mapsIds }) };
  const { guesses, doubts } = rootFindings({ engine }, 'chown', 'shop');
  if (guesses.length > 0) return 'ticked';
  assert.ok(doubts[0]?.remedy.includes('idunn up shop --allow-root'));
  return doubts[0]?.isBlocking ? 'blocking' : 'open';
}

test('root is ticked only if the engine maps ids on this machine', () => {
  assert.equal(verdict({ SecurityOptions: ['name=userns'] }, 'all'), 'ticked');
  assert.equal(verdict({ SecurityOptions: ['name=userns'] }, 'none'), 'open');
  assert.equal(verdict({ SecurityOptions: ['name=rootless'] }, 'none'), 'ticked');
  assert.equal(verdict({ SecurityOptions: ['name=seccomp'] }, 'all'), 'blocking');
  assert.equal(verdict({ BuildahVersion: '1' }, 'all'), 'ticked');
  assert.equal(verdict({ BuildahVersion: '1' }, 'some'), 'open');
  assert.equal(verdict(null, 'all'), 'open');
});
