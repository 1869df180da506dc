// Today's code uses what scripts/golden-project.ts had each release write. The Compose driver opens its own files.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectOf } from '@idunn/config';
import { GOLDEN_PROJECT_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { createBackupDriver, createSqliteLease } from '@idunn/stores';
import { goldenFile } from '../testing/golden.ts';
import { contextIn, openGoldenFleet, openGoldenStore } from '../testing/golden-fleet.ts';
import { ALL_KINDS } from './context.ts';
import { openFleet } from './fleet/fleet-source.ts';

const PROJECT_KINDS = ['data-version', 'followed-tags', 'watch-findings'];
const MOVE_KINDS = { '6cc5d56c': 'service-move', a39c0851: 'app-move' };

for (const release of GOLDEN_PROJECT_RELEASES) {
  const fleetBackup = goldenFile(release, 'project-fleet-backup.tar.gz');

  test(`the records of a project, a staging and a move of ${release} open whole`, async (t) => {
    const { kinds } = await openGoldenStore(t, release, 'project-records.sqlite', ALL_KINDS);
    const missing = [...PROJECT_KINDS, MOVE_KINDS[release]].filter((kind) => !kinds.includes(kind));
    assert.deepEqual(missing, []);
  });

  test(`a project of ${release} keeps its binding, plan and secret, and its staging its own`, async (t) => {
    const { directory, account } = contextIn(join(goldenDirectory(t, fleetBackup), 'state/configuration'));
    const { bindings } = given(await openFleet(directory, account)).last.fleet;
    assert.match(bindings.get('guestbook')?.binding.compose?.follow_tags ?? '', /^\d\d:\d\d UTC$/);
    assert.equal(bindings.get('guestbook-staging')?.binding.staging_of, 'guestbook');

    const fleet = await openGoldenFleet(t, fleetBackup);
    for (const target of ['guestbook', 'guestbook-staging']) {
      const { plan } = await fleet.admitted(target);
      assert.deepEqual(projectOf(plan.launch)?.website, { service: 'web', port: 80 });
    }
    assert.equal(String(given(await fleet.secretStore.read('guestbook', 'TOKEN'))), 'for-ever');
  });

  test(`a project’s backup of ${release} is restored`, async (t) => {
    const { plan: admitted } = await (await openGoldenFleet(t, fleetBackup)).admitted('guestbook');
    const [top, root] = [goldenDirectory(t), goldenDirectory(t)];
    const plan = { ...admitted, state: { ...(admitted.state ?? assert.fail()), root } };
    const places = { scratch: join(top, 'scratch'), directoryOf: async () => top };
    await using ends = new AsyncDisposableStack();
    const lease = ends.adopt(createSqliteLease(), (opened) => opened.close());
    const driver = createBackupDriver({ lease, ...places, timers: systemTimers, log: assert.fail });
    ends.defer(() => driver.close());
    const request = { id: 'restore-1', plan, file: goldenFile(release, 'project-backup.tar.gz') };
    const backup = given(await driver.verify(request, t.signal));
    assert.deepEqual(Object.keys(backup.images ?? {}), ['migrate', 'web']);
    given(await driver.replace({ ...request, ...backup, epoch: 9, over: null, actor: 'ada', askedAtMs: 1 }, t.signal));
    assert.equal(readFileSync(join(root, 'data/volumes/entries/all'), 'utf8'), 'first\n');
  });
}
