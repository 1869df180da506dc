import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page orders a wildcard certificate', (t) => assertJobs(t, 'wildcard'));
