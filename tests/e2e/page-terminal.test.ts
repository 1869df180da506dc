import { test } from 'node:test';
import { assertJobs, NO_CHROMIUM } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page opens a terminal, and searches logs', { skip: NO_CHROMIUM }, (t) => assertJobs(t, 'terminal'));
