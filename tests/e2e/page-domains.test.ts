import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page sets domains and a password', (t) => assertJobs(t, 'domains'));
