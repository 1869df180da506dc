import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gapsOf } from './gaps.ts';

test('a partial copy names the files and tables that it lacks, and a whole one nothing', () => {
  const gaps = gapsOf({ warnings: ['It lacks uploads.'] }, { leftOut: ['events', 'logs'] });
  assert.match(gaps.join('\n'), /^It lacks uploads\.\n.*no rows of events, logs\./);
  assert.deepEqual(gapsOf({ warnings: [] }, { leftOut: [] }), []);
});
