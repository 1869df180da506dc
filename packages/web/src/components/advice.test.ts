import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adviceFor } from './advice.ts';

test('the page rewords a general remedy, and keeps one that names a cause', () => {
  assert.match(adviceFor('rehearsal-failed', 'Read the log, and run idunn up again.') ?? '', /^Fix the error above/);
  assert.match(adviceFor('rehearsal-failed', 'A later version may have changed the data. To') ?? '', /^Restore/);
  assert.equal(adviceFor('step-failed', 'Free space on the disk.'), undefined);
});
