import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page changes variables, runs a job, and follows logs', (t) => assertJobs(t, 'settings'));
