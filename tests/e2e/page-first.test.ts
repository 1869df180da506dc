import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page corrects a failed first deployment', (t) => assertJobs(t, 'first'));
