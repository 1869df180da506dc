import { test } from 'node:test';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';

test('the page shows an app with its databases, and transfers its backups', (t) => assertJobs(t, 'app'));
