import assert from 'node:assert/strict';
import { test } from 'node:test';
import { questionsOf } from '@idunn/kernel';
import type { TransactionRecord } from '../../records/transaction.ts';
import { NEW, transaction } from '../../testing/samples.ts';
import { whyDrops } from './dropped.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
const dropped = ['/uploads', '/app/db'].map((path) => ({ service: 'web', path, advice: `Mount ${path}.` }));
const asked = (request: TransactionRecord['request'], plan = {}): string[] =>
  questionsOf(whyDrops({ ...sealed, request }, plan, false, dropped)).map(({ consent }) => consent);

test('D1: a deployment asks about each path that it would drop, until that path has its consent', () => {
  assert.deepEqual(asked({ kind: 'up', ref: null }), ['drop:web:/uploads', 'drop:web:/app/db']);
  assert.deepEqual(asked({ kind: 'up', ref: null, accept: ['drop:web:/uploads'] }), ['drop:web:/app/db']);
});

test('a rollback, a look and a preview ask nothing', () => {
  assert.deepEqual(asked({ kind: 'rollback', to: null }), []);
  assert.deepEqual(asked({ kind: 'up', ref: null, look: true }), []);
  assert.deepEqual(asked({ kind: 'up', ref: null }, { previewOf: 'shop' }), []);
});

test('while the site is down, only other code asks', () => {
  const whileDown = dropped.map((one) => ({ ...one, isDown: true }) as const);
  const up = { ...sealed, request: { kind: 'up', ref: null } } as const;
  assert.equal(whyDrops(up, {}, false, whileDown), null);
  assert.equal(questionsOf(whyDrops(up, {}, true, whileDown)).length, 2);
});
