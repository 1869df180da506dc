import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { GOLDEN_APP, GOLDEN_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { unpackArchive } from '@idunn/host';
import { type Digest, isDigest, ok, ownUser, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { OBSERVER_KINDS } from '@idunn/observer';
import {
  heldPackage,
  judgePackage,
  localPackages,
  type RegistryPort,
  readPolicy,
  stageId,
  stagePaths,
  stagesDirectory,
} from '@idunn/release';
import { createSecretStore } from '@idunn/system';
import { pino } from 'pino';
import { restoreFleet } from '../data/backups/fleet-restore.ts';
import { admittedDossier } from '../deploy/verify/dossier.ts';
import { digestsIn, goldenFile, NOTES_STORES, notesAfter, notesIn } from '../testing/golden.ts';
import { openGoldenStore } from '../testing/golden-fleet.ts';
import { ALL_KINDS, openDaemonContext } from './context.ts';
import { openFleet } from './fleet/fleet-source.ts';
import { listRecords } from './records.ts';

/** All kinds but `incident`, `set-aside` and `takeover`, which a healthy fleet does not have. */
const WRITTEN_KINDS = `activation batch bootstrap-incarnation continuity desired given-secret incarnation jobs
  machine open-exec operation page-session plan ready-proof receipts region-run release release-authorization rollout
  secret stop target tenure transaction`;
const LATER_KINDS = {
  '56900372': [],
  '5ad3813b': ['restriction-agreed'],
  '53424c07': ['restriction-agreed', 'known-operations', 'later-incident', 'watch'],
  a39c0851: `data-version known-operations later-incident real-ip replaced-desired restriction-agreed switch watch
    watch-findings watch-processes`.split(/\s+/),
};

const { signal } = new AbortController();
const clock = systemClock();
const siteIn = (directory: string) => ({
  directory,
  name: 'local',
  account: { root: false, home: directory, environment: {} },
  user: ownUser(),
  clock,
  timers: systemTimers,
  ids: randomIds,
});

/** The fleet's directory, as its backup holds it. */
const configurationOf = (t: TestContext, release: string): string =>
  join(goldenDirectory(t, goldenFile(release, 'fleet-backup.tar.gz')), 'state/configuration');

/** Serves the repository acme/web from the files of a registry. */
function registryIn(directory: string): RegistryPort {
  const blob = (digest: string) =>
    readFileSync(join(directory, 'blobs/sha256', digest.slice(7, 9), digest.slice(7), 'data'));
  const tagged = (tag: string) =>
    blob(readFileSync(join(directory, 'repositories/acme/web/_manifests/tags', tag, 'current/link'), 'utf8'));
  return {
    manifest: async (reference) => ok(isDigest(reference) ? blob(reference) : tagged(reference)),
    async referrers(subject) {
      const index: { manifests: { digest: Digest }[] } = JSON.parse(tagged(subject.replace(':', '-')).toString());
      return ok(index.manifests.map(({ digest }) => digest));
    },
    download: async (transfer) => ok(writeFileSync(transfer.file, blob(transfer.blob.digest))),
    upload: () => assert.fail('nothing is pushed'),
    putManifest: () => assert.fail('nothing is pushed'),
  };
}

for (const release of GOLDEN_RELEASES) {
  test(`the daemon’s records of ${release} open whole`, async (t) => {
    const { store, kinds } = await openGoldenStore(t, release, 'records.sqlite', ALL_KINDS);
    assert.deepEqual(kinds, [...WRITTEN_KINDS.split(/\s+/), ...LATER_KINDS[release]].toSorted());
    const served = [];
    for (const target of ['diary', 'notes', 'web', 'web~2']) {
      const plan = (await admittedDossier(store, target))?.plan;
      served.push([plan?.source.origin, plan?.route?.listen.port, plan?.state?.root]);
    }
    const packaged = ['oci://127.0.0.1:5000/acme/web', 8081, undefined];
    const built = [
      ['/srv/src', undefined, '/srv/raven/data/diary'],
      ['/srv/src', 8080, '/srv/notes'],
    ];
    assert.deepEqual(served, [...built, packaged, packaged]);
    const [nightly] = (await listRecords(store, 'jobs', null)).flatMap(({ jobs }) => jobs);
    assert.deepEqual([nightly?.job, nightly?.recent[0]?.outcome], ['nightly', 'succeeded']);
    const [rollout] = await listRecords(store, 'rollout', null);
    assert.deepEqual([rollout?.base.revision, rollout?.decisions[0]?.by], [GOLDEN_APP.commit, 'user:root']);
    const builds = await listRecords(store, 'release', null);
    assert.equal(builds.filter(({ state }) => state === 'revoked').length, 1);
  });

  test(`the observer’s records of ${release} open whole`, async (t) => {
    const { store, kinds } = await openGoldenStore(t, release, 'observer.sqlite', OBSERVER_KINDS);
    assert.deepEqual(kinds, ['anchor', 'incarnation', 'progress']);
    const anchors = await store.list('journal', 'anchor');
    assert.deepEqual(
      anchors.map(({ key }) => key.id),
      ['diary', 'notes', 'web'],
    );
  });

  test(`the secret store of ${release} opens with its key`, async (t) => {
    const { store } = await openGoldenStore(t, release, 'records.sqlite', ALL_KINDS);
    const keyFile = join(goldenDirectory(t), 'secrets.key');
    writeFileSync(keyFile, readFileSync(goldenFile(release, 'secrets.key')), { mode: 0o600 });
    const secrets = createSecretStore({ records: store, keyFile, clock });
    assert.deepEqual(
      (await secrets.list()).map(({ target, name, version, changedBy }) => [target, name, version, changedBy]),
      [['notes', 'TOKEN', 2, 'user:root']],
    );
    assert.equal(String(given(await secrets.read('notes', 'TOKEN'))), 'open sesame');
    const [kept] = await store.list('journal', 'given-secret');
    const values = given(await secrets.given.of(kept?.key.id.split('/')[0] ?? ''));
    assert.deepEqual(
      values.map(({ bytes }) => String(bytes)),
      ['open sesame'],
    );
  });

  test(`a service’s backup of ${release} gives its manifest, its rows and its files`, async (t) => {
    const site = siteIn(goldenDirectory(t));
    const [file, to] = [goldenFile(release, 'service-backup.tar.gz'), join(site.directory, 'state')];
    const names = { stateId: 'notes', schema: 'notes/1', accepts: ['notes/1'], root: '/srv/notes' };
    const state = { ...names, stores: NOTES_STORES, lease: 'file', fence: 'tree-empty' } as const;
    const { manifest } = given(await unpackArchive(site, { file, to, state }));
    assert.deepEqual(manifest, JSON.parse(readFileSync(join(goldenDirectory(t, file), 'backup.json'), 'utf8')));
    const { target, kind, reason, revision, epoch, stores } = manifest;
    assert.deepEqual(
      [target, kind, reason, revision, epoch, stores],
      ['notes', 'manual', 'for ever', GOLDEN_APP.commit, 1_000_001, NOTES_STORES],
    );
    assert.deepEqual(notesIn(to), notesAfter('first'));
  });

  test(`a fleet’s backup of ${release} gives its configuration, keys, secrets and revocations`, async (t) => {
    const site = siteIn(goldenDirectory(t));
    // The fleet's own file names directories of the system, which a test must not touch.
    const text = readFileSync(join(configurationOf(t, release), 'fleet.toml'), 'utf8').replace(
      /\[directories\][^[]*/,
      '',
    );
    const places = ['state', 'cache', 'runtime', 'logs', 'releases'].map((one) => `${one} = ".var/${one}"\n`);
    writeFileSync(join(site.directory, 'fleet.toml'), `${text}[directories]\n${places.join('')}`, { mode: 0o600 });
    const file = goldenFile(release, 'fleet-backup.tar.gz');
    const answer = given(await restoreFleet(site, { file, confirm: null, reason: null }));
    const context = given(await openDaemonContext(site.directory, site, () => pino({ enabled: false })));
    await using ends = new AsyncDisposableStack();
    ends.defer(() => context.store.close());

    const { fleet, faults } = context.fleet.last;
    assert.deepEqual([answer.backup.fleet, answer.backup.flaws, faults], ['main', [], []]);
    assert.deepEqual(
      answer.targets.map(({ target, stateRoot }) => [target, stateRoot]),
      [
        ['diary', null],
        ['notes', '/srv/notes'],
        ['site', null],
        ['web', null],
      ],
    );
    assert.deepEqual([fleet.region?.name, fleet.region?.machine], ['fra', 'web1']);
    const { keys, unreadable } = await context.keyring.list();
    assert.deepEqual(
      [keys.map(({ name }) => name), unreadable],
      [['authority', 'notes', 'observer', 'site', 'web'], []],
    );
    // A keyring makes a key that is missing, so only the policy shows that this is the old one.
    assert.ok(
      readFileSync(join(site.directory, 'policies/web.toml'), 'utf8').includes(context.authority.record.publicKey),
    );
    assert.equal(context.machines.entry('raven')?.greeting?.platform, 'linux');
    assert.equal(String(given(await context.secrets.read('notes', 'TOKEN'))), 'open sesame');
    const builds = await listRecords(context.store, 'release', null);
    assert.equal(builds.filter(({ state }) => state === 'revoked').length, 1);
  });

  test(`a package of ${release} is pulled, trusted by its signatures and unpacked`, async (t) => {
    const { directory, account } = siteIn(goldenDirectory(t));
    const directories = { releases: join(directory, 'releases'), cache: join(directory, 'cache') };
    const { fleet } = given(await openFleet(configurationOf(t, release), account)).last;
    const bound = fleet.bindings.get('web') ?? assert.fail();
    const registry = registryIn(goldenDirectory(t, goldenFile(release, 'registry.tar.gz')));
    const packages = localPackages({ fleet: () => fleet, directories, clock }, async () => registry);
    const { package: pulled = assert.fail() } = given(await packages.resolve(bound, undefined, signal));

    // The plan is the one that the release froze for this package.
    const { store } = await openGoldenStore(t, release, 'records.sqlite', ALL_KINDS);
    const { plan } = (await admittedDossier(store, 'web')) ?? assert.fail();
    assert.deepEqual(plan.package, pulled);
    const [frozen, stage] = [{ ...plan, package: pulled }, stageId('web', pulled.digest)];
    const { tree } = stagePaths(stagesDirectory(directories.cache), stage);
    mkdirSync(tree, { recursive: true });
    given(await packages.fetch(frozen, bound, signal, () => undefined));
    given(await packages.place(frozen, stage, signal));
    assert.deepEqual(digestsIn(join(tree, 'app')), GOLDEN_APP.files);

    const releases = goldenDirectory(t, goldenFile(release, 'held-package.tar.gz'));
    const held = given(await heldPackage(releases, pulled.digest)) ?? assert.fail('the package is not held');
    const { policy } = given(await readPolicy(fleet.root, bound)) ?? assert.fail();
    const { publisher, sbom, ...origin } = given(await judgePackage(policy, held));
    assert.deepEqual(origin, {
      builder: 'urn:idunn:fleet:main:machine:local',
      source: '/srv/src',
      ref: 'refs/heads/main',
    });
    assert.deepEqual([{ key: publisher?.replace('key ', '') }], structuredClone(policy.trust?.publishers));
    assert.match(sbom ?? '', /1 components/);
  });
}
