import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { SchemaBuild } from './testing/builds.ts';
import { follow, GOOD, type Script, type ScriptAct } from './testing/script.ts';
import { scripts } from './testing/scripts.ts';

const up = (level: number, more: Partial<SchemaBuild> = {}): ScriptAct => ({
  kind: 'up',
  build: { ...GOOD, level, ...more },
});
const TOLERANT = { accepts: 'newer' } as const;
const COMMAND = { everyRelease: 'command' } as const;
const TEARS = { ...COMMAND, fails: 'command', irreversible: true } as const;
const EXITS = { fails: 'exits-at-start' } as const;
const BREAKS = up(3, { fails: 'last-step', irreversible: true });
const FAILS_TO_MEND = up(3, { mends: true, atStart: true, irreversible: true, fails: 'exits-after-grant' });
const COPY = { kind: 'copy-records' } as const;
const FORGET = { kind: 'restore-records' } as const;

async function holds(script: Script): Promise<readonly string[]> {
  const { fault, told } = await follow(script);
  assert.equal(fault, null, [fault, ...told].join('\n'));
  return told;
}

/** Each with what its last act ends in. All go on to a good build of the last schema. */
const KNOWN: readonly (readonly [name: string, acts: readonly ScriptAct[], last: string, numbered?: true])[] = [
  ['an older build after a first deployment', [up(3), up(1, TOLERANT)], 'admitted; row sharded'],
  [
    'an older build after a removal',
    [up(1), up(2), { kind: 'remove', deleteState: false }, up(1, TOLERANT)],
    'admitted; row events-v2',
    true,
  ],
  [
    'an older build that fails on a target that is down',
    [up(1), up(2), { kind: 'down' }, up(1, { ...TOLERANT, fails: 'exits-after-grant' })],
    'row indexed',
  ],
  [
    'a failed migration whose incumbent is one of older records',
    [up(1), COPY, up(2), FORGET, up(3, { fails: 'last-step' })],
    'rolled-back migration-failed; row indexed',
  ],
  ['older records after a failed command', [up(1), COPY, up(1, TEARS), FORGET], 'row plain-half-migrated'],
  ['an older build on a row that was never granted', [up(2, EXITS), up(1, TOLERANT)], 'admitted; row events-v1', true],
  ['a newer build on such a row', [up(1, EXITS), up(2, { accepts: 'older' })], 'admitted; row indexed'],
  ['a command on such a row', [up(1, EXITS), up(2, COMMAND)], 'admitted; row indexed'],
  [
    'such a row in a root that was emptied',
    [up(2), { kind: 'down' }, { kind: 'empty-root' }, up(1, EXITS), up(2)],
    'admitted; row indexed',
  ],
  [
    'a program after a service failed to mend its result',
    [up(2), BREAKS, FAILS_TO_MEND, up(3)],
    'migration-unfinished',
  ],
  ['a mended command', [up(1), up(1, TEARS), up(1, COMMAND)], 'admitted; row plain;'],
  [
    'the backup of a retry',
    [up(1), up(1, TEARS), up(1, TEARS), { kind: 'restore', back: 0 }],
    'backup-not-accepted; row plain-half-migrated',
  ],
];

for (const [name, acts, last, numbered = false] of KNOWN) {
  test(`${name}: ${last}`, async () => {
    const told = await holds({ gated: false, numbered, acts: acts.map((act) => ({ act, blow: null })) });
    assert.ok(told[acts.length - 1]?.includes(last), told.join('\n'));
  });
}

test('in any order of commands, data is migrated once and opened only by builds that can', async () => {
  const [numRuns, seed] = [Number(process.env['LINEAGE_RUNS'] ?? 15), Number(process.env['LINEAGE_SEED'] ?? 1)];
  const property = fc.property(scripts, async (script) => void (await holds(script)));
  await fc.assert(property, { numRuns, seed });
});
