import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import type { Style } from '../render/style.ts';
import { hasPollProblem, pollLines } from './target-notes.ts';

test('a polled commit that does not serve is given up only while nothing runs', () => {
  const poll = { ref: 'main', everyMs: 60_000, state: 'watching', head: 'b'.repeat(40), checkedAt: null };
  const shown = (transaction: object | null, queued: readonly object[] = []) => {
    const target = {
      target: 'shop',
      poll,
      admitted: { revision: 'a' },
      transaction,
      queued,
    } as unknown as TargetStatus;
    return [hasPollProblem(target), /; b+ (.*?)(?::|$)/.exec(pollLines(target, 0, {} as Style).join())?.[1]];
  };
  assert.deepEqual(shown(null), [true, 'does not serve, and is not tried again']);
  assert.deepEqual(shown({ actor: 'poll' }), [false, 'is being deployed']);
  assert.deepEqual(shown({ actor: 'user:ada' }), [false, undefined]);
  assert.deepEqual(shown(null, [{ actor: 'poll' }]), [false, undefined]);
});
