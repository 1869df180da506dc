import { test } from 'node:test';
import { lacksRelease } from './lib/released.ts';
import { useAndGoBack } from './lib/way-back.ts';

const SOCKETS = /Unix sockets and named pipes/;
/** By release: what the upgrade from it must announce. */
const NOTICES = [
  ['5ad3813b', [/cancels builds/, /lower CPU priority/, /replays recent/, SOCKETS]],
  ['53424c07', [SOCKETS]],
  ['a39c0851', [/backed up at once/]],
] as const;

for (const [release, notices] of NOTICES) {
  test(`after everyday use, upgrade --back to ${release} loses nothing`, { skip: lacksRelease(release) }, (t) =>
    useAndGoBack(t, release, notices),
  );
}
