import { test } from 'node:test';
import { NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page shows each app, and what the machines use', { skip: NO_CHROMIUM }, (t) => assertJobs(t, 'home'));
