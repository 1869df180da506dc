import { test } from 'node:test';
import { NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page changes variables, runs a job, and follows logs', { skip: NO_CHROMIUM }, (t) =>
  assertJobs(t, 'settings'),
);
