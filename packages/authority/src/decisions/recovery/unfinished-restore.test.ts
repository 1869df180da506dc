import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { evidence, NEW } from '../../testing/samples.ts';
import { isLeftUnfinished, unfinishedRemedy } from './unfinished-restore.ts';

test('a restore of files ends unfinished only for a stop that has waited, and its wait names that way out', () => {
  assert.equal(isLeftUnfinished(evidence(), NEW.plan), false);
  assert.equal(isLeftUnfinished(evidence({ overdueStop: 'keeps-state' }), NEW.plan), true);
  assert.match(unfinishedRemedy(refusal('restore-unfinished', 'The disk is gone.'), NEW.plan), /idunn down app$/);
});
