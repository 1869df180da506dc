import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page shows each app, and what the machines use', (t) => assertJobs(t, 'home'));
