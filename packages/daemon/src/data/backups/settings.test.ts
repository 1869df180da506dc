import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MACHINE } from '../../hosts/machine.ts';
import { inPartsFor } from './settings.ts';

const binding = { node: MACHINE, source: {}, workload: {}, state: { backup_schedule: '0 3 * * *' } };
const fleetWith = (format: string) =>
  ({
    offsite: { format, exclude: [] },
    bindings: new Map([['shop', { binding }]]),
  }) as unknown as Parameters<typeof inPartsFor>[0];

test('a backup that goes off-site as it is stays one file, also if it is taken by hand', () => {
  for (const isScheduled of [true, false]) {
    assert.equal(inPartsFor(fleetWith('age'), 'shop', isScheduled), undefined);
    assert.equal(inPartsFor(fleetWith('restic'), 'shop', isScheduled), isScheduled || 'if-linked');
  }
});
