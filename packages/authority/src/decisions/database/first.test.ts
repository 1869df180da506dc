import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import { evidence, NEW, rows, transaction } from '../../testing/samples.ts';
import { withDatabase } from '../testing/migration.ts';
import { passFirstDatabase } from './first.ts';

test('a service gets a first database only with its data, or with --new-state', () => {
  const verdicts = (flags: { newState?: true }) =>
    [absent, seen(rows(0, null)), unknown('away'), seen(rows(1, null))].map((read) => {
      const tx = transaction({ phase: 'planned' }, { request: { kind: 'up', ref: null, ...flags } });
      const next = passFirstDatabase(tx, evidence({ rows: read }), withDatabase(NEW.plan)).next();
      if (next.done === true) return 'passes';
      return next.value.kind === 'failure' ? next.value.why.code : next.value.kind;
    });
  assert.deepEqual(verdicts({}), ['postgres-empty', 'postgres-empty', 'wait', 'passes']);
  assert.deepEqual(new Set(verdicts({ newState: true })), new Set(['passes']));
});
