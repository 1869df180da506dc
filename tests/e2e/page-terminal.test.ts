import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page opens a terminal, and searches logs', (t) => assertJobs(t, 'terminal'));
