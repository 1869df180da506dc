import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf, type Samples } from './outcome.ts';

const NOTHING = { configuration: 'As is.', deployments: [], upMs: [], killedMs: [], killedAgainMs: [] };
const CLEAN = { gapMs: 5, pauseMs: 6, lateWrites: 0, lost: 0, doubled: 0, requests: 9, acked: 7, failed: 0, cut: 0 };

test('counts are totals, and what was not measured has a reason and no figure', () => {
  const deployments = [CLEAN, { ...CLEAN, gapMs: 0, lateWrites: 3, lost: 1, doubled: 1, failed: 4, cut: 1 }];
  const all: Samples[] = [
    { ...NOTHING, name: 'pair', missing: false, noRestart: 'it starts nothing', deployments, upMs: [80] },
    { ...NOTHING, name: 'absent', missing: 'it is not on the PATH' },
    { ...NOTHING, name: 'broken', missing: false, deployments, failure: 'nothing serves' },
  ];
  const { figures, conditions } = outcomeOf({ versions: {}, all });
  assert.deepEqual(
    figures.map(({ of, name, samples }) => `${of}: ${name} ${samples.join()}`),
    [
      'pair: write gap 5,0',
      'pair: longest time without a write 6,6',
      'pair: two writers at once 1',
      'pair: failed 4',
      'pair: lost or doubled 2',
      'pair: command to new version serving 80',
    ],
  );
  assert.match(
    conditions[1] ?? '',
    /1 of the 4 failures were cut.* wrote 3 rows after.* Not killed: it starts nothing/,
  );
  assert.equal(conditions[2], '**absent** was not run: it is not on the PATH.');
  assert.equal(conditions[3], '**broken** FAILED, and has no figures: nothing serves');
});
