import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_COPY_LIMIT_BYTES, type Plan } from '@idunn/release';
import { hasRoomForTwo } from './room.ts';

const GIB = 1_024 ** 3;
const planWith = (memoryBytes: number | null, copyLimitBytes = DEFAULT_COPY_LIMIT_BYTES) =>
  ({
    launch: { limits: { memoryBytes }, endpoint: { fromPort: 1, toPort: 20 } },
    rehearsal: { copyLimitBytes },
  }) as Plan;
const machine = (availableGib: number, totalGib: number, cores = 2) => ({
  cores,
  freeDiskBytes: 10 * GIB,
  services: 2,
  memory: { availableBytes: availableGib * GIB, totalBytes: totalGib * GIB },
});

test('two copies must fit even if the app alone takes all memory that is in use', () => {
  assert.equal(hasRoomForTwo(planWith(null), machine(3, 4)), true);
  assert.equal(hasRoomForTwo(planWith(null), machine(2.5, 4)), false);
  assert.equal(hasRoomForTwo(planWith(null), machine(0.75, 1)), false);
});

test('a memory limit bounds the app on a full machine', () => {
  assert.equal(hasRoomForTwo(planWith(GIB / 2), machine(2, 16)), true);
  assert.equal(hasRoomForTwo(planWith(GIB), machine(2, 16)), false);
});

test('one core, unknown memory or a large copy leave no room', () => {
  assert.equal(hasRoomForTwo(planWith(null), machine(15, 16, 1)), false);
  assert.equal(hasRoomForTwo(planWith(null), { ...machine(15, 16), memory: null }), false);
  assert.equal(hasRoomForTwo(planWith(null, 2 * DEFAULT_COPY_LIMIT_BYTES), machine(15, 16)), false);
});

test('a nearly full disk or a crowded range of ports leaves no room', () => {
  assert.equal(hasRoomForTwo(planWith(null), { ...machine(15, 16), freeDiskBytes: 2 * GIB }), false);
  assert.equal(hasRoomForTwo(planWith(null), { ...machine(15, 16), services: 9 }), false);
});
