import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionRecord } from '../../records/transaction.ts';
import { evidence, NEW, OLD, transaction } from '../../testing/samples.ts';
import { endForLook, versionToGoLive, whyNoLook } from './look.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
const up = (more: object): TransactionRecord => ({ ...sealed, request: { kind: 'up', ref: null, ...more } });
const [release, replaces] = [NEW.subject.release, OLD.subject.release];

test('a look ends its deployment, and records in the same write what waits and what had stopped it', () => {
  const replayed = { note: 'tried', warnings: [], stoppedBy: 'Pages are lost.' };
  assert.equal(endForLook(up({}), evidence(), NEW.subject, replayed).next().done, true);
  assert.partialDeepStrictEqual(endForLook(up({ look: true }), evidence(), NEW.subject, replayed).next().value, {
    kind: 'persist',
    target: { waiting: { subject: NEW.subject, replaces, stoppedBy: 'Pages are lost.' } },
  });
});

test('a service without a website gets no look', () => {
  const plan = { ...NEW.plan, route: null };
  assert.match(whyNoLook(up({ look: true }), evidence(), plan)?.reason ?? '', /it has no website/);
  assert.equal(whyNoLook(up({}), evidence(), plan), null);
});

test('only the release that waits goes live, and only in the place of the one that it was compared with', () => {
  const decide = (goLive: object, waiting?: object): string => {
    const e = evidence();
    const target = { ...e.target, ...(waiting && { waiting }) } as typeof e.target;
    const step = versionToGoLive(up({ goLive }), { ...e, target }).next();
    return step.done ? 'goes live' : JSON.stringify(step.value);
  };
  assert.equal(decide({ release, replaces }, { subject: NEW.subject }), 'goes live');
  assert.match(decide({ release, replaces }), /it was discarded/);
  assert.match(decide({ release, replaces }, { subject: OLD.subject }), /a newer version waits/);
  assert.match(decide({ release, replaces: release }, { subject: NEW.subject }), /has gone live meanwhile/);
});
