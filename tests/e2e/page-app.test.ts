import { test } from 'node:test';
import { NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';
import { NO_PEBBLE } from './lib/pebble.ts';

test('the page shows an app with its databases, and transfers its backups', { skip: NO_CHROMIUM || NO_PEBBLE }, (t) =>
  assertJobs(t, 'app'),
);
