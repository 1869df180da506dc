import { test } from 'node:test';
import { lacksRelease } from './lib/released.ts';
import { useAndGoBack } from './lib/way-back.ts';

const RELEASE = '5ad3813b';
const NOTICES = [/cancels builds/, /lower CPU priority/, /replays recent/, /Unix sockets and named pipes/];

test(`after everyday use, upgrade --back to ${RELEASE} loses nothing`, { skip: lacksRelease(RELEASE) }, (t) =>
  useAndGoBack(t, RELEASE, NOTICES),
);
