import { test } from 'node:test';
import { NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page opens a terminal, and searches logs', { skip: NO_CHROMIUM }, (t) => assertJobs(t, 'terminal'));
