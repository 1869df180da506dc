import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { lacksRelease } from './lib/released.ts';
import { useAndGoBack } from './lib/way-back.ts';
import { goBackWithProject } from './lib/way-back-project.ts';

const noDocker = await enterComposeHost();
const RELEASE = '6cc5d56c';
/** CI has the whole history, so a missing commit fails there. */
const skip = process.env['CI'] ? false : lacksRelease(RELEASE);
/** It builds the release and then uses both versions. On a busy machine that takes longer than other tests may. */
const timeout = 25 * 60_000;

test(`after everyday use, upgrade --back to ${RELEASE} loses nothing`, { skip, timeout }, (t) =>
  useAndGoBack(t, RELEASE, []),
);

test(`Compose projects keep running on the way from ${RELEASE} and back`, { skip: skip || noDocker }, (t) =>
  goBackWithProject(t, RELEASE),
);
