// The driver reads what scripts/golden-project.ts had each release write.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Directories } from '@idunn/config';
import { systemClock } from '@idunn/kernel';
import { GOLDEN_PROJECT_RELEASES, goldenDirectory } from '../testing/golden.ts';
import { readSealedImages } from './images/list.ts';
import { readLedger } from './run/stored.ts';
import { syncFiles } from './run/sync-files.ts';
import { steadyInTrial } from './trial/memo.ts';
import { keptFiles } from './watch/kept-sets.ts';
import { readLaunch } from './watch/notes.ts';

for (const release of GOLDEN_PROJECT_RELEASES) {
  const goldenFile = (name: string): string => join(import.meta.dirname, '../../golden', release, name);

  test(`a project’s data of ${release} keeps its volumes, and Git’s files stay apart from a container’s`, async (t) => {
    const data = join(goldenDirectory(t, goldenFile('project-data.tar.gz')), 'data');
    assert.ok((await readLedger({ data })).volumes.includes('volumes/entries'));
    assert.equal(readFileSync(join(data, 'volumes/entries/all'), 'utf8'), 'first\nsecond\n');

    // Only `files.json` tells that the page came from Git, so that a commit without it deletes it.
    const page = join(data, 'files/web/www/index.html');
    assert.equal(readFileSync(page, 'utf8'), 'two');
    await syncFiles({ placement: { data, isCopy: true }, tree: goldenDirectory(t), roots: ['web/www'], id: 'next' });
    assert.throws(() => readFileSync(page), /ENOENT/);
  });

  test(`the notes of ${release} on a project’s launch, images, rehearsal and saved files are read`, async (t) => {
    const directories = { state: goldenDirectory(t, goldenFile('project-state.tar.gz')) } as Directories;
    const machine = { directories, clock: systemClock() };
    const launch = readLaunch(machine, 'guestbook') ?? assert.fail('no launch');
    const images = await readSealedImages({ artifactPath: (_, name) => goldenFile(name) }, launch.release);
    assert.match(images?.['web']?.pulledAs ?? '', /^busybox@sha256:/);
    assert.ok((await steadyInTrial(machine, 'guestbook', launch.release)).includes('web'));
    const [{ files } = assert.fail('nothing was saved')] = await keptFiles(machine, 'guestbook');
    assert.equal(readFileSync(join(files, 'srv/uploads/photo'), 'utf8'), 'outside\n');
  });
}
