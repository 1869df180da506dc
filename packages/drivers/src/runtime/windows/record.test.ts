import { test } from 'node:test';
import { checkGolden } from '@idunn/kernel/testing';
import { startRecordSchema } from './record.ts';

test('the record of a start is read as an earlier agent wrote it', () => {
  checkGolden(new URL('../../../golden/', import.meta.url), { 'idunn.windows-start/v1': startRecordSchema });
});
