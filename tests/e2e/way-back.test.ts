import { test } from 'node:test';
import { lacksRelease } from './lib/released.ts';
import { useAndGoBack } from './lib/way-back.ts';

const RELEASE = '53424c07';
/** CI has the whole history, so a missing commit fails there. */
const skip = process.env['CI'] ? false : lacksRelease(RELEASE);

test(`after everyday use, upgrade --back to ${RELEASE} loses nothing`, { skip }, (t) =>
  useAndGoBack(t, RELEASE, [/Unix sockets and named pipes/]),
);
