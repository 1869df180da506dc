import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOOKS_AT_REST, releasingAtRest } from './spare-memory.ts';

const MIB = 1024 * 1024;

/** A program that needs 100 MiB. Each call is some looks, after that much work and growth. True if it released. */
function program(): (cpuMs: number, grownMib: number, looks?: number) => boolean {
  const taken = { cpuMs: 0, residentBytes: 150 * MIB };
  let hasReleased = false;
  const look = releasingAtRest(
    () => ({ ...taken }),
    () => {
      hasReleased = true;
      taken.residentBytes = 100 * MIB;
    },
  );
  return (cpuMs, grownMib, looks = LOOKS_AT_REST) => {
    hasReleased = false;
    taken.cpuMs += cpuMs;
    taken.residentBytes += grownMib * MIB;
    for (let left = looks; left > 0; left--) look();
    return hasReleased;
  };
}

test('a program releases memory once its work is over, and only once', () => {
  const after = program();
  assert.deepEqual([after(2_000, 50), after(500, 0), after(5, 0), after(5, 0)], [false, false, true, false]);
});

test('a little growth causes no release, until it has added up', () => {
  const after = program();
  assert.deepEqual([after(5, 0), after(5, 1.5), after(5, 1.5), after(5, 1.5)], [true, false, false, true]);
});

test('growth counts from the least that the program has held', () => {
  const after = program();
  assert.deepEqual([after(5, 0), after(5, -40), after(5, 20)], [true, false, true]);
});

test('short pauses between work cause no release', () => {
  const after = program();
  assert.deepEqual(
    [after(2_000, 50, 1), after(5, 0, 5), after(500, 0, 1), after(5, 0, 5)],
    [false, false, false, false],
  );
});
