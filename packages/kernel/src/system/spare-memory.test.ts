import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releasingAtRest } from './spare-memory.ts';

const MIB = 1024 * 1024;

/** A program that needs 100 MiB. Each call is one look, after that much work and growth; it answers if it released. */
function program(): (cpuMs: number, grownMib: number) => boolean {
  const taken = { cpuMs: 0, residentBytes: 150 * MIB };
  let hasReleased = false;
  const look = releasingAtRest(
    () => ({ ...taken }),
    () => {
      hasReleased = true;
      taken.residentBytes = 100 * MIB;
    },
  );
  return (cpuMs, grownMib) => {
    hasReleased = false;
    taken.cpuMs += cpuMs;
    taken.residentBytes += grownMib * MIB;
    look();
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
