import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { ReleaseRecord } from '@idunn/authority';
import { mustSee } from '@idunn/authority/testing';
import { isStaticPlan, traitsOf } from '@idunn/config';
import {
  BLOB,
  decompressed,
  GOLDEN_APP,
  GOLDEN_APP_RELEASES,
  GOLDEN_REGION_PROJECT_RELEASES,
  GOLDEN_RELEASES,
  goldenDirectory,
} from '@idunn/drivers/testing';
import { absent, digestBytes, ok, type Shape, seen } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import {
  type BlobBucket,
  beatSchema,
  claimSchema,
  endedSchema,
  KEYS,
  type Listed,
  memberSchema,
  operationsSchema,
  REGION_FORMATS,
  readRecord,
  regionSchema,
  restrictionsSchema,
} from '@idunn/region';
import { releaseDirectory } from '@idunn/release';
import { PACKAGE_KEYS, readRegionKeys } from '@idunn/replication/packages';
import {
  blobsOf,
  buildBucketOf,
  CopyingMachine,
  downloadCommit,
  downloadImages,
  fetchManifest,
  importSecrets,
  readCarried,
} from '@idunn/replication/testing';
import { openKeyring } from '@idunn/system';
import { digestsIn, goldenFile, NOTES_STORES, notesAfter, notesIn } from '../../testing/golden.ts';
import { PackageMachines } from '../../testing/package-machines.ts';
import type { RegionDeps } from './membership.ts';
import { maintenanceEntries } from './restrictions/maintenance.ts';
import { ownRestrictions } from './restrictions/own.ts';

/** Serves the objects that a release left in its bucket. */
function bucketOf(release: string, name = 'bucket.json.gz'): BlobBucket {
  const text = gunzipSync(readFileSync(goldenFile(release, name))).toString();
  const written: (Listed & { base64: string })[] = JSON.parse(text);
  const objects = new Map(
    written.map(({ key, version, base64 }) => [key, { version, bytes: Buffer.from(base64, 'base64') }]),
  );
  const below = (prefix: string) => written.filter(({ key }) => key.startsWith(prefix));
  const unwritten = (): never => assert.fail('a reader writes nothing');
  return {
    async get(key) {
      const object = objects.get(key);
      return object === undefined ? absent : seen(object);
    },
    async download(key, [first, last] = [0, Infinity]) {
      const object = objects.get(key);
      return object === undefined ? absent : seen(Readable.from([object.bytes.subarray(first, last + 1)]));
    },
    list: async (prefix) => seen(below(prefix)),
    folders: async (prefix) =>
      seen([...new Set(below(prefix).flatMap(({ key }) => /^[^/]+(?=\/)/.exec(key.slice(prefix.length)) ?? []))]),
    put: unwritten,
    upload: unwritten,
    copy: unwritten,
    remove: unwritten,
  };
}

/** Each record must come out as it was written. */
async function recordsOf<T>(bucket: BlobBucket, prefix: string, schema: Shape<T>): Promise<readonly T[]> {
  const records = [];
  for (const { key } of given(await bucket.list(prefix))) {
    const { record } = given(await readRecord(bucket, key, schema));
    assert.deepEqual(record, JSON.parse(Buffer.from(given(await bucket.get(key)).bytes).toString()));
    records.push(record);
  }
  return records;
}

for (const release of GOLDEN_RELEASES) {
  const bucket = bucketOf(release);
  const format = { '56900372': 1, '5ad3813b': 2, '53424c07': 3, a39c0851: 4 }[release];
  const claimOfNotes = async () =>
    (await recordsOf(bucket, KEYS.claim('notes'), claimSchema))[0] ?? assert.fail('no claim');

  test(`a bucket of ${release} gives its members, and its claim after a move and a failover`, async () => {
    const [region] = await recordsOf(bucket, KEYS.region, regionSchema);
    assert.deepEqual([region?.name, region?.format], ['fra', format]);
    assert.ok(REGION_FORMATS.includes(format));
    const [web1, web2] = await recordsOf(bucket, KEYS.members, memberSchema);
    assert.deepEqual([web1?.name, web1?.wanted, web2?.name], ['web1', 'active', 'web2']);
    assert.deepEqual(
      (await recordsOf(bucket, KEYS.beats, beatSchema)).map(({ run }) => run),
      [web1?.run, web2?.run],
    );
    const [end] = await recordsOf(bucket, KEYS.ends, endedSchema);
    assert.deepEqual([end?.member, end?.run, end?.ended?.how], ['web2', web2?.run, 'person']);
    const { stamp, home, settled, source, losses } = await claimOfNotes();
    assert.deepEqual([stamp, home, settled], [3, { member: 'web1', run: web1?.run }, true]);
    assert.deepEqual(
      [source?.how, source?.proof, source?.copy?.stamp],
      ['ended', { member: 'web2', run: web2?.run }, 2],
    );
    assert.deepEqual([losses.length, losses[0]?.machine, losses[0]?.stamp], [1, 'web2', 2]);
  });

  if (format >= 2) {
    test(`a bucket of ${release} gives a new member the revocation, and the schemas of the data`, async (t) => {
      const [{ entries } = assert.fail()] = await recordsOf(bucket, KEYS.restrictions, restrictionsSchema);
      const adopted: ReleaseRecord[] = [];
      const releases = {
        records: async () => adopted,
        adopt: async (record: ReleaseRecord) => adopted.push(record) > 0,
      };
      const state = goldenDirectory(t);
      const context = { directories: { state }, fleet: { last: { fleet: { bindings: new Map() } } } };
      const own = ownRestrictions(
        { context, engine: { releases }, drivers: {} } as unknown as RegionDeps,
        'spare',
        () => [],
        () => format,
      );
      for (const entry of await own.read(entries)) await entry.replace(entries[entry.name]?.text ?? '');
      assert.partialDeepStrictEqual(adopted, [{ state: 'revoked', reason: 'a leak', sealedFor: 'web' }]);
      // Any difference would look like a change on this member.
      const found = (await own.read(entries)).map((entry) => [entry.name, given(entry.found)]);
      assert.deepEqual(Object.fromEntries(found), entries);
      assert.match(JSON.stringify((await claimOfNotes()).schemas), /notes\/1/);
    });
  }

  test(`a bucket of ${release} gives the database and the files of each stamp`, async (t) => {
    const { release: digest } = await claimOfNotes();
    const names = ['first', 'second', 'third'];
    const { copies, root } = new CopyingMachine(goldenDirectory(t), bucket, { stores: NOTES_STORES });
    await using ends = new AsyncDisposableStack();
    ends.defer(() => copies.end(5_000));
    for (const stamp of [1, 2, 3]) {
      const copy = given(await copies.newest('notes', stamp));
      given(await copies.install('notes', { stamp: stamp + 1, copy, marker: null, released: false, release: digest }));
      assert.deepEqual(notesIn(root), notesAfter(...names.slice(0, stamp)));
    }
  });

  test(`a bucket of ${release} gives a member the new region key, the secret and the signed build`, async (t) => {
    const machines = new PackageMachines(t, bucket);
    const { context, options: fresh } = await machines.add('spare');
    machines.members = await recordsOf(bucket, KEYS.members, memberSchema);
    // The region's key is sealed to the members' own keys, so this machine takes that of web1.
    const state = join(goldenDirectory(t, goldenFile(release, 'fleet-backup.tar.gz')), 'state/idunn');
    const authority = given(await openKeyring(state, context.machine.clock).authority());
    const options = { ...fresh, context: { ...context, authority } };

    const manifest = given(await fetchManifest(options, 'notes', (await claimOfNotes()).release));
    const { signer, isRoot, fleetRoot, binding, plan, build, provenance } = manifest;
    assert.deepEqual([signer, isRoot, fleetRoot], [authority.record.publicKey, true, '/etc/idunn']);
    assert.match(binding, /^state.root = "\/srv\/notes"$/m);
    given(await importSecrets(options, 'notes'));
    assert.equal(String(given(await context.secrets.read('notes', 'TOKEN'))), 'open sesame');

    const archive = mustSee(await bucket.download(PACKAGE_KEYS.build('notes', build)));
    const mover = await options.drivers.mover();
    const sealed = given(await mover.seal(plan, { build, provenance, archive }, async () => undefined));
    assert.deepEqual([sealed.build, sealed.revision], [build, GOLDEN_APP.commit]);
    const installed = releaseDirectory(context.directories.releases, sealed.release);
    assert.deepEqual(digestsIn(join(installed, 'app')), GOLDEN_APP.files);
  });
}

for (const release of GOLDEN_APP_RELEASES) {
  const bucket = bucketOf(release, 'format-3-bucket.json.gz');

  test(`a bucket of ${release} gives a fenced failover, the jobs’ progress and the operations`, async () => {
    const [orders] = await recordsOf(bucket, KEYS.claims, claimSchema);
    assert.partialDeepStrictEqual(orders, {
      stamp: 3,
      needs: { hasServer: true, failsOverOnSilence: true },
      source: { how: 'fenced', from: 'web2', proof: null },
    });
    const [beat] = await recordsOf(bucket, KEYS.beats, beatSchema);
    assert.deepEqual(
      beat?.services.flatMap(({ jobs = {} }) => Object.keys(jobs)),
      ['nightly'],
    );
    const [operations] = await recordsOf(bucket, KEYS.operationsOf('site'), operationsSchema);
    assert.deepEqual(operations?.given, [{ id: 'launch-1', member: 'web1' }]);
  });

  test(`a bucket of ${release} gives a member a static site, and its maintenance`, async (t) => {
    const machines = new PackageMachines(t, bucket);
    const { context, options } = await machines.add('spare');
    const keys = goldenDirectory(t, goldenFile(release, 'format-3-keys.tar.gz'));
    copyFileSync(join(keys, 'keys/region'), join(context.directories.state, 'keys/region'));
    machines.members = await recordsOf(bucket, KEYS.members, memberSchema);
    const [claim = assert.fail()] = await recordsOf(bucket, KEYS.claim('site'), claimSchema);
    const { plan, build, provenance } = given(await fetchManifest(options, 'site', claim.release));
    const archive = mustSee(await bucket.download(PACKAGE_KEYS.build('site', build)));
    const mover = await options.drivers.mover();
    const sealed = given(await mover.seal(plan, { build, provenance, archive }, async () => undefined));
    const installed = releaseDirectory(context.directories.releases, sealed.release);
    assert.equal(readFileSync(join(installed, 'site/index.html'), 'utf8'), 'A page\n');

    const [{ entries } = assert.fail()] = await recordsOf(bucket, KEYS.restrictions, restrictionsSchema);
    const adopted: unknown[] = [];
    const settings = {
      maintenanceOf: () => undefined,
      adoptMaintenance: async (service: string, _own: unknown, next: unknown) => adopted.push([service, next]) > 0,
    };
    for (const entry of maintenanceEntries(settings, ['orders', 'site'], entries)) {
      await entry.replace(entries[entry.name]?.text ?? '');
    }
    assert.partialDeepStrictEqual(adopted, [['site', { actor: 'user:root', reason: 'a new look' }]]);
  });
}

for (const release of GOLDEN_REGION_PROJECT_RELEASES) {
  const bucket = bucketOf(release, 'format-4-bucket.json.gz');
  const theClaim = async () => (await recordsOf(bucket, KEYS.claims, claimSchema))[0] ?? assert.fail('no claim');
  const keysIn = (t: TestContext): string => goldenDirectory(t, goldenFile(release, 'format-4-keys.tar.gz'));

  async function newMember(t: TestContext) {
    const machines = new PackageMachines(t, bucket);
    const { context, fleet, options } = await machines.add('spare');
    // Under root, Git runs as another user, who must be able to enter the fleet's directory.
    chmodSync(fleet, 0o755);
    copyFileSync(join(keysIn(t), 'keys/region'), join(context.directories.state, 'keys/region'));
    machines.members = await recordsOf(bucket, KEYS.members, memberSchema);
    const manifest = given(await fetchManifest(options, 'guestbook', (await theClaim()).release));
    return { ...context.directories, options, manifest, builds: buildBucketOf(options, manifest.plan) };
  }

  test(`a bucket of ${release} gives a project that moved while it slept`, async () => {
    assert.equal((await recordsOf(bucket, KEYS.region, regionSchema))[0]?.format, 4);
    assert.ok(REGION_FORMATS.includes(4));
    const source = { how: 'released', from: 'web1', asleep: true };
    assert.partialDeepStrictEqual(await theClaim(), { stamp: 2, home: { member: 'web2' }, source });
    const [, beat] = await recordsOf(bucket, KEYS.beats, beatSchema);
    assert.partialDeepStrictEqual(beat?.services, [{ asleep: true, sending: { round: { everyMs: 60_000 } } }]);
  });

  test(`a bucket of ${release} gives the project’s volume before and after its move`, async (t) => {
    const { release: digest } = await theClaim();
    const keys = await readRegionKeys(keysIn(t));
    const { plan } = (await newMember(t)).manifest;
    const state = (isStaticPlan(plan) ? null : plan.state) ?? assert.fail('the plan has no state');
    const settings = { stores: state.stores, isExact: traitsOf(state).hasPlainCopy, regionKeys: async () => keys };
    for (const stamp of [1, 2]) {
      const { copies, root } = new CopyingMachine(goldenDirectory(t), bucket, settings);
      await using ends = new AsyncDisposableStack();
      ends.defer(() => copies.end(5_000));
      const copy = given(await copies.newest('guestbook', stamp));
      given(await copies.install('guestbook', { stamp: 3, copy, marker: null, released: false, release: digest }));
      assert.equal(readFileSync(join(root, 'data/volumes/entries/all'), 'utf8'), 'first\nsecond\n');
    }
  });

  test(`a bucket of ${release} gives a member the project’s encrypted build, commit and data version`, async (t) => {
    const { state, options, manifest, builds } = await newMember(t);
    const { plan, build, provenance } = manifest;
    const archive = mustSee(await builds.download(PACKAGE_KEYS.build('guestbook', build)));
    const mover = await options.drivers.mover();
    const sealed = given(await mover.seal(plan, { build, provenance, archive }, async () => undefined));
    assert.deepEqual([sealed.build, sealed.revision], [build, plan.source.commit]);
    given(await downloadCommit(options, plan));
    assert.ok(await options.drivers.source.hasPushed('guestbook', plan.source.commit));
    const [{ version } = assert.fail()] = (await readCarried(state, 'guestbook'))?.bundle.dataVersions ?? [];
    assert.equal(version.revision?.split('+')[0], plan.source.commit);
    assert.deepEqual(version.migratedBy, [version.revision]);
  });

  test(`a bucket of ${release} gives a member the files of the project’s images`, async (t) => {
    const { options, manifest } = await newMember(t);
    const blobs = blobsOf(manifest);
    const checked: string[] = [];
    const containers: typeof options.drivers.containers = {
      ...options.drivers.containers,
      async receiveImages(_target, _release, { download }) {
        for (const blob of blobs) {
          const [, hex, bytes] = BLOB.exec(blob) ?? assert.fail(blob);
          // The script leaves out the one large layer, which has BusyBox.
          if (Number(bytes) > 100_000) continue;
          assert.equal(digestBytes(await buffer(decompressed(download(blob)))), `sha256:${hex}`);
          checked.push(blob);
        }
        return ok(null);
      },
    };
    given(await downloadImages({ ...options, drivers: { ...options.drivers, containers } }, manifest, manifest.build));
    assert.deepEqual([blobs.length, checked.length], [6, 5]);
  });
}
