import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CREATE_TABLES, READ_ROW } from '@idunn/stores/testing';
import * as launcher from './lease-sql.ts';

test('the launcher uses the same statements as the lease', () => {
  assert.deepEqual({ ...launcher }, { CREATE_TABLES, READ_ROW });
});
