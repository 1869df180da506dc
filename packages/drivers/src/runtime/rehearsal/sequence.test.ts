import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { TrialDatabase } from '@idunn/stores';
import { NO_STORES } from './no-stores.ts';
import { type CopySequence, NEEDS_MORE_ROWS, runOnCopy, type SequenceAttempt } from './sequence.ts';

type Steps = CopySequence<SequenceAttempt, string, string>;

const { signal } = new AbortController();
const BROKEN: Outcome<never> = refused(refusal('rehearsal-failed', 'no such column'));
const NOT_RENAMED: Outcome<never> = refused(refusal('rehearsal-failed', 'EXDEV: cross-device link not permitted'));
const ONE_PASS = ['copy', 'migrate', 'start', 'remove'];

/** Steps that note their calls in `calls`. The copy uses an overlay whenever it may. */
function noted(calls: string[], { migrate, start }: Partial<Steps> = {}): Steps {
  return {
    copy: (attempt, work) => {
      calls.push('copy');
      if (attempt.overlayUse.isAllowed) attempt.overlayUse.note();
      return work(attempt).finally(() => calls.push('remove'));
    },
    migrate: async (copy) => {
      calls.push('migrate');
      return migrate ? migrate(copy) : ok('migrated');
    },
    start: async (copy, migrated) => {
      calls.push('start');
      return start ? start(copy, migrated) : ok(`${migrated} and started`);
    },
  };
}

/** A server that offers a small copy first, and then a whole one. */
function serverOf(calls: string[]): NonNullable<Steps['server']> {
  async function onTrialCopy<T>(
    _order: unknown,
    _signal: AbortSignal,
    attempt: (copy: TrialDatabase, hasLarger: boolean) => Promise<Outcome<T | null>>,
  ): Promise<Outcome<T>> {
    for (const url of ['small', 'whole']) {
      calls.push(url);
      const outcome = await attempt({ access: { url } } as TrialDatabase, url === 'small');
      if (!outcome.ok) return outcome;
      if (outcome.value !== null) return ok(outcome.value);
    }
    return assert.fail('there is no larger copy');
  }
  return { store: { onTrialCopy }, state: { ...NO_STORES, root: '' }, rehearsal: { timeoutMs: 1, copyLimitBytes: 1 } };
}

test('the start gets the result of the migration, and the copy outlasts both', async () => {
  const calls: string[] = [];
  assert.deepEqual(await runOnCopy(signal, noted(calls)), ok('migrated and started'));
  assert.deepEqual(calls, ONE_PASS);
});

test('nothing starts after a failed migration', async () => {
  const calls: string[] = [];
  assert.deepEqual(await runOnCopy(signal, noted(calls, { migrate: async () => BROKEN })), BROKEN);
  assert.deepEqual(calls, ['copy', 'migrate', 'remove']);
});

test('after a failure that an overlay may have caused, database and files are both copied again', async () => {
  const calls: string[] = [];
  const steps = noted(calls, { start: async ({ overlayUse }) => (overlayUse.isAllowed ? NOT_RENAMED : ok('plain')) });
  assert.deepEqual(await runOnCopy(signal, { ...steps, server: serverOf(calls) }), ok('plain'));
  assert.deepEqual(calls, ['small', ...ONE_PASS, 'small', ...ONE_PASS]);
});

test('a cancelled sequence does not begin again', async () => {
  const calls: string[] = [];
  const cancel = new AbortController();
  const start: Steps['start'] = async () => {
    cancel.abort();
    return NOT_RENAMED;
  };
  assert.deepEqual(await runOnCopy(cancel.signal, noted(calls, { start })), NOT_RENAMED);
  assert.deepEqual(calls, ONE_PASS);
});

test('a start that needs more rows gets the larger database, and new files', async () => {
  const calls: string[] = [];
  const start: Steps['start'] = async ({ hasLarger, database }) =>
    hasLarger ? NEEDS_MORE_ROWS : ok(database?.access.url ?? 'none');
  assert.deepEqual(await runOnCopy(signal, { ...noted(calls, { start }), server: serverOf(calls) }), ok('whole'));
  assert.deepEqual(calls, ['small', ...ONE_PASS, 'whole', ...ONE_PASS]);
});
