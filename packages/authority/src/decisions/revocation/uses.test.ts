import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionRecord } from '../../records/transaction.ts';
import { HANDOVER, NEW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { warming } from '../testing/before-fence.ts';
import { barring } from '../testing/revocation.ts';
import { replacementFor, usesOf } from './uses.ts';

test('a candidate counts as serving from its handover on', () => {
  const roles = (tx: TransactionRecord) =>
    usesOf(TARGET, [tx]).flatMap(([{ build }, role]) => (build === NEW.subject.build ? role : []));
  assert.deepEqual([roles(warming), roles(transaction(HANDOVER))], [['candidate'], ['serves']]);
});

test('only another build that is admitted replaces one', () => {
  assert.equal(replacementFor(TARGET, NEW.subject.build, undefined)?.build, OLD.subject.build);
  assert.equal(replacementFor(TARGET, OLD.subject.build, undefined), null);
  assert.equal(replacementFor(TARGET, NEW.subject.build, barring(OLD, 'retired').barred), null);
});
