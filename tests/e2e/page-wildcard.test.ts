import { test } from 'node:test';
import { NO_CHROMIUM } from '../../proofs/lib/page/browser.ts';
import { assertJobs } from '../../proofs/lib/page/jobs/as-test.ts';
import { NO_LEGO } from './lib/dns-provider.ts';

test('the page orders a wildcard certificate', { skip: NO_CHROMIUM || NO_LEGO }, (t) => assertJobs(t, 'wildcard'));
