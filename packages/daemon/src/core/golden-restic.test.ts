// Today's code restores from the folder that scripts/golden-restic.ts had restic write, and from fetched files.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { GOLDEN_PROJECT_RELEASES, GOLDEN_RESTIC_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { createBackupDriver, createSqliteLease, discardFetched, fetchedIn } from '@idunn/stores';
import { OffsiteBucket } from '../data/offsite/bucket.ts';
import { chooseSource } from '../data/offsite/layout.ts';
import { fetchStored } from '../data/offsite/restic/fetch.ts';
import { goldenFile } from '../testing/golden.ts';
import { contextIn, openGoldenFleet } from '../testing/golden-fleet.ts';

const INSTALLED = join(import.meta.dirname, '../../../../node_modules/.cache/restic/bin');
const PATH = [INSTALLED, process.env['PATH'] ?? []].flat().join(delimiter);
const skip = !PATH.split(delimiter).some((place) => existsSync(join(place, 'restic'))) && 'it needs restic';

const ORDER = { epoch: 9, over: null, actor: 'ada', askedAtMs: 1 };

/** A service's plan from a fleet's backup, with an empty state root. */
async function planOf(t: TestContext, fleetBackup: string, target: string) {
  const { plan } = await (await openGoldenFleet(t, fleetBackup)).admitted(target);
  return { ...plan, state: { ...(plan.state ?? assert.fail()), root: goldenDirectory(t) } };
}

/** Stands for one run of the daemon. */
function newDriver(t: TestContext) {
  const [top, lease] = [goldenDirectory(t), createSqliteLease()];
  const places = { scratch: join(top, 'scratch'), directoryOf: async () => top };
  const driver = createBackupDriver({ lease, ...places, timers: systemTimers, log: assert.fail });
  t.after(() => driver.close().then(() => lease.close()));
  return driver;
}

for (const release of GOLDEN_RESTIC_RELEASES) {
  test(`restic’s folder of ${release} restores a lost server’s fleet and data`, { skip }, async (t) => {
    const top = goldenDirectory(t, goldenFile(release, 'restic-place.tar.gz'));
    const keys = readFileSync(join(top, 'offsite.key'), 'utf8').match(/^AGE-SECRET-KEY-\S+/gm) ?? [];
    const context = { ...contextIn(top), account: { root: false, home: top, environment: { PATH } } };
    const [fleetFile, file] = [join(top, 'fleet.tar.gz'), join(top, 'notes.tar.gz')];
    const order = { keys, home: join(top, 'restic') };
    given(
      await OffsiteBucket.use({ url: join(top, 'place'), credentials: null }, async (bucket) => {
        const { fleet, backups } = given(chooseSource(given(await bucket.list()), null));
        given(await fetchStored(context, bucket, { ...order, backup: fleet, file: fleetFile }));
        const backup = backups.find(({ subject }) => subject === 'notes') ?? assert.fail();
        return fetchStored(context, bucket, { ...order, backup, file });
      }),
    );

    const [request, driver] = [{ id: 'restore-1', plan: await planOf(t, fleetFile, 'notes'), file }, newDriver(t)];
    const backup = given(await driver.verify(request, t.signal));
    given(await driver.replace({ ...request, ...backup, ...ORDER }, t.signal));
    assert.equal(readFileSync(join(request.plan.state.root, 'uploads/first'), 'utf8'), 'the first upload');
  });
}

/** Lays a project's golden backup out as restic restores a snapshot. */
async function fetchedProject(t: TestContext) {
  const [release] = GOLDEN_PROJECT_RELEASES;
  const plan = await planOf(t, goldenFile(release, 'project-fleet-backup.tar.gz'), 'guestbook');
  const unpacked = goldenDirectory(t, goldenFile(release, 'project-backup.tar.gz'));
  const file = join(fetchedIn(plan.state), 'guestbook');
  mkdirSync(join(file, '.idunn-images'), { recursive: true });
  renameSync(join(unpacked, 'state/data'), join(file, 'data'));
  renameSync(join(unpacked, 'backup.json'), join(file, '.idunn-backup.json'));
  return { root: plan.state.root, request: { id: 'restore-1', plan, file } };
}

test('a restore by renames goes on after the daemon was killed with the files half moved', async (t) => {
  const { root, request } = await fetchedProject(t);
  const backup = given(await newDriver(t).verify(request, t.signal));
  mkdirSync(join(root, '.idunn-incoming/new'), { recursive: true });
  renameSync(join(request.file, '.idunn-images'), join(root, '.idunn-images'));
  renameSync(join(request.file, 'data'), join(root, '.idunn-incoming/new/data'));

  given(await newDriver(t).replace({ ...request, ...backup, ...ORDER }, t.signal));
  assert.equal(readFileSync(join(root, 'data/volumes/entries/all'), 'utf8'), 'first\n');
  assert.ok(existsSync(join(root, '.idunn-images')));
});

test('fetched files are whole or absent at every moment of their deletion', async (t) => {
  const { root } = await fetchedProject(t);
  const place = fetchedIn({ root });
  function count(): number | null {
    try {
      return readdirSync(place, { recursive: true }).length;
    } catch {
      return null;
    }
  }
  const [whole, deletion] = [count(), { isOver: false }];
  const deleted = discardFetched(place).finally(() => (deletion.isOver = true));
  while (!deletion.isOver) {
    const seen = count();
    assert.ok(seen === whole || !existsSync(place), `${seen} of ${whole} entries`);
    await new Promise(setImmediate);
  }
  await deleted;
  assert.deepEqual(readdirSync(root), []);
});
