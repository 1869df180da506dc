import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { idInside, ownersWithin, RESTING } from '@idunn/system/user/id-range';
import { imageUserOf } from './image-user.ts';
import { signalNumber } from './manager.ts';
import { type MachineIds, rootOf } from './root.ts';

const REQUEST = { target: 'wiki', root: 'mapped', user: 998, startsAsRoot: true } as const;
const PODMAN = { isPodman: true, isRootless: false, remap: null };
const DOCKER = { ...PODMAN, isPodman: false };
const MACHINE: MachineIds = { taken: [[100_000, 65_536]], present: [[0, 2 ** 32 - 1]] };
const FIRST = 0x43e6_0000;

test('the root of a container is the machine’s only by the grant', () => {
  assert.deepEqual(rootOf(REQUEST, PODMAN, MACHINE), ok({ uid: FIRST, gid: FIRST }));
  const remap = { uid: 231_072, gid: 231_072 };
  assert.deepEqual(rootOf(REQUEST, { ...DOCKER, remap }, MACHINE), ok(remap));
  assert.deepEqual(rootOf({ ...REQUEST, root: 'unmapped' }, DOCKER, MACHINE), ok({ uid: 0, gid: 0 }));
  assert.deepEqual(rootOf({ ...REQUEST, startsAsRoot: false }, DOCKER, MACHINE), ok(null));
  assert.deepEqual(rootOf({ ...REQUEST, user: undefined }, { ...DOCKER, isRootless: true }, MACHINE), ok(null));
  for (const [outcome, because] of [
    [rootOf(REQUEST, DOCKER, MACHINE), /Docker maps no ids.*idunn up wiki --allow-root/],
    [rootOf({ ...REQUEST, root: 'unmapped', user: undefined }, DOCKER, MACHINE), /Idunn is not root/],
    [rootOf({ ...REQUEST, user: 60_000 }, PODMAN, MACHINE), /system user/],
    [rootOf(REQUEST, PODMAN, { ...MACHINE, taken: [[FIRST + 65_535, 1]] }), /subuid/],
    [rootOf(REQUEST, PODMAN, { ...MACHINE, present: [[0, 65_536]] }), /too few ids/],
  ] as const) {
    assert.match(JSON.stringify(outcome), because);
  }
});

test('an owner keeps its place in the range, and one from before goes to the image’s user', () => {
  const runs = { uid: FIRST + 1_000, gid: FIRST + 1_000, range: { uid: FIRST, gid: FIRST, user: 998 } };
  const moved = [RESTING + 33, 33, FIRST, 998, 0].map((id) => ownersWithin(runs)({ uid: id, gid: id }).uid - FIRST);
  assert.deepEqual(moved, [33, 33, 0, 1_000, 1_000]);
  assert.equal(
    idInside(231_105, () => [[231_072, 65_536]]),
    33,
  );
});

test('USER and STOPSIGNAL are read as the engines read them', () => {
  const userOf = (user: string) => imageUserOf(user, 'www:x:33:34::/var/www:/bin/sh\n', 'staff:x:50:\n');
  assert.deepEqual(['www', '33:staff', '7', 'nobody'].map(userOf), [
    { uid: 33, gid: 34, home: '/var/www' },
    { uid: 33, gid: 50, home: '/var/www' },
    { uid: 7, gid: 0, home: null },
    null,
  ]);
  assert.deepEqual(['', 'SIGQUIT', 'winch', '2', 'SIGRTMIN+3'].map(signalNumber), [15, 3, 28, 2, 37]);
});
