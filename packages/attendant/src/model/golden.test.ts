import { test } from 'node:test';
import { checkGolden } from '@idunn/kernel/testing';
import { attendedFileSchema } from './record.ts';

test('the file of what is attended is read from its golden file', () => {
  checkGolden(new URL('../../golden/', import.meta.url), { 'idunn.attended/v1': attendedFileSchema });
});
