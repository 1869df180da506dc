import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page changes variables and notifications', (t) => assertJobs(t, 'settings'));
