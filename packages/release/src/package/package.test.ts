import assert from 'node:assert/strict';
import { promises } from 'node:fs';
import { copyFile, mkdir, mkdtemp, readdir, utimes, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  type ArtifactFile,
  parseBinding,
  parsePackageName,
  type SealedRelease,
  sealedArtifact,
  type TrustPolicy,
} from '@idunn/config';
import { exampleStaticPlan, faultLines, refusalOf, STATIC_RECIPE, valueOf } from '@idunn/config/testing';
import { canonicalJson, digestBytes, ok, refusal, refused, signingKeyFromSeed, systemClock } from '@idunn/kernel';
import { artifactDifference } from '../adapters/artifact-files.ts';
import { createDigestMemo } from '../adapters/digest-memo.ts';
import { removeTree } from '../adapters/files.ts';
import type { RegistryPort } from '../ports/registry-port.ts';
import { makeReferrers } from '../trust/attestation.ts';
import { verifySignatures } from '../trust/signatures.ts';
import { contentsOf } from './contents.ts';
import { heldPackage, packagesDirectory, placeOf } from './held.ts';
import { packLayer, unpackLayer } from './layers.ts';
import { descriptorOf, jsonOf, OCI_MANIFEST, packageManifest, readLayout } from './manifest.ts';
import { packRelease } from './pack.ts';
import { createPackageSource } from './source.ts';
import { createBlobStore } from './store.ts';
import { pullDocuments } from './transfer.ts';

const key = signingKeyFromSeed(Buffer.alloc(32, 1).toString('base64'));
const { signal } = new AbortController();
const clock = systemClock();
const file = (path: string): ArtifactFile => ({ path, digest: digestBytes('text'), bytes: 4, executable: false });
const link = (path: string, to: string): ArtifactFile => ({ ...file(path), link: to });
const ORDINARY = [
  file('.DS_Store'),
  file('.git/HEAD'),
  file(`ä ö/${'long'.repeat(50)}/日本.txt`),
  { ...file('bin/run'), executable: true },
  link('latest', 'bin/run'),
];

async function scratch(t: TestContext, files: readonly ArtifactFile[] = []): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'idunn-package-'));
  t.after(() => removeTree(root));
  for (const { path } of files.filter((one) => one.link === undefined)) {
    await mkdir(dirname(join(root, 'site', path)), { recursive: true });
    await writeFile(join(root, 'site', path), 'text');
  }
  return root;
}

async function packed(t: TestContext, files: readonly ArtifactFile[], onDisk = files) {
  const root = await scratch(t, onDisk);
  await writeFile(join(root, 'provenance.json'), '{}');
  const artifacts = [sealedArtifact('site', 'directory', files)];
  const about: Partial<SealedRelease> = { target: 'site', release: digestBytes(''), revision: 'c0ffee', artifacts };
  const store = createBlobStore(root, clock);
  const order = { plan: exampleStaticPlan(), release: about as SealedRelease, root, key, repository: 'localhost/a' };
  const digest = valueOf(await packRelease(store, { ...order, recipe: Buffer.from(STATIC_RECIPE) }, signal));
  const held = valueOf(await heldPackage(root, digest)) ?? assert.fail('it is not held');
  return { root, store, held, place: placeOf(packagesDirectory(root), digest) };
}

test('the same release gives the same digest anywhere, and unpacks to its files', async (t) => {
  const [{ held, place }, other] = [await packed(t, ORDINARY), await packed(t, ORDINARY)];
  assert.equal(held.digest, other.held.digest);
  const [[artifact], [layer], to] = [valueOf(contentsOf(held)).artifacts, held.layout.artifacts, await scratch(t)];
  assert.ok(artifact && layer);
  valueOf(await unpackLayer(placeOf(place, layer.digest), artifact, to, signal));
  assert.equal(await artifactDifference(join(to, 'site'), artifact, createDigestMemo(clock)), null);
});

test('a package without machine code has the manifest that released versions wrote', async (t) => {
  const { layout, manifest } = (await packed(t, ORDINARY)).held;
  assert.deepEqual(Object.keys((jsonOf(manifest) as { annotations: object }).annotations), [
    'org.opencontainers.image.revision',
  ]);
  assert.deepEqual(packageManifest({ ...layout, architectures: [] }, 'c0ffee'), Buffer.from(manifest));
  const named = packageManifest({ ...layout, architectures: ['arm64', 'x64'] }, 'c0ffee');
  assert.deepEqual([layout.architectures, valueOf(readLayout(named)).architectures], [undefined, ['arm64', 'x64']]);
});

test('an archive that is read faster than its directory is made loses no file', { timeout: 30_000 }, async (t) => {
  const [root, to, other] = [await scratch(t, [file('a'), file('b')]), await scratch(t), await scratch(t)];
  const [layer, artifact] = [join(root, 'layer'), sealedArtifact('site', 'directory', [file('a'), file('b')])];
  await packLayer(root, artifact, layer, signal);
  // The first mkdir takes as long as a whole unpacking.
  const slow = t.mock.method(promises, 'mkdir', async (path: string) => {
    slow.mock.restore();
    syncBuiltinESMExports();
    valueOf(await unpackLayer(layer, artifact, other, signal));
    await mkdir(path);
  });
  syncBuiltinESMExports();
  valueOf(await unpackLayer(layer, artifact, to, signal));
  for (const place of [to, other]) assert.deepEqual(await readdir(join(place, 'site')), ['a', 'b']);
});

test('a signed file list is refused if its paths or links could reach outside', async (t) => {
  const lists = [
    [link('../up', 'a')],
    [link('a/./b', 'c')],
    [link('out', '../..')],
    [link('out', '/absolute')],
    [link('a', 'b'), link('a/below', 'c')],
    [link('twice', 'a'), link('twice', 'b')],
  ];
  for (const files of lists) assert.equal(refusalOf(contentsOf((await packed(t, files)).held)).code, 'package-altered');
});

test('an archive that is not as the list says is refused before that file is made', async (t) => {
  const root = await scratch(t, [file('a'), file('b')]);
  const layer = join(root, 'layer');
  await packLayer(root, sealedArtifact('site', 'directory', [file('a'), file('b')]), layer, signal);
  const lists = [[], [file('c')], [{ ...file('b'), bytes: 1 }], [link('b', 'a')]];
  for (const rest of lists) {
    const to = await scratch(t);
    const listed = sealedArtifact('site', 'directory', [file('a'), ...rest]);
    assert.equal(refusalOf(await unpackLayer(layer, listed, to, signal)).code, 'package-altered');
    assert.deepEqual(await readdir(join(to, 'site')), ['a']);
  }
  const longer = sealedArtifact('site', 'directory', ['a', 'b', 'c'].map(file));
  assert.match(refusalOf(await unpackLayer(layer, longer, await scratch(t), signal)).reason, /ends early/);
});

test('a manifest of an image, or above a limit, is refused by name', async (t) => {
  const { held } = await packed(t, []);
  const manifest = jsonOf(held.manifest) as { layers: object[] };
  const refusalFor = (change: object) => refusalOf(readLayout(Buffer.from(JSON.stringify({ ...manifest, ...change }))));
  const [last] = held.layout.artifacts;
  assert.equal(refusalFor({ artifactType: undefined }).code, 'package-foreign');
  assert.equal(refusalFor({ layers: manifest.layers.toReversed() }).code, 'package-foreign');
  assert.match(refusalFor({ layers: [...manifest.layers, ...Array(61).fill(last)] }).reason, /65 layers/);
  assert.equal(refusalFor({ layers: [...manifest.layers, { ...last, size: 2 ** 32 }] }).code, 'package-too-large');
});

test('a package and a signature with Idunn’s own media types pull and verify', async (t) => {
  const { held, place } = await packed(t, ORDINARY);
  const { statement, files, provenance, recipe, artifacts } = held.layout;
  const manifestOf = (artifactType: string, about: object): Buffer =>
    Buffer.from(canonicalJson({ schemaVersion: 2, mediaType: OCI_MANIFEST, artifactType, ...about }));
  const layers = [files, provenance, recipe, ...artifacts];
  const manifest = manifestOf('application/vnd.idunn.build.v1+json', { config: statement, layers });
  assert.match(manifest.toString(), /"mediaType":"application\/vnd.idunn.build.artifact.v1.tar\+zstd"/);
  const subject = descriptorOf(OCI_MANIFEST, manifest);
  const [{ artifactType, bytes } = assert.fail('no signature')] = valueOf(makeReferrers(subject.digest, key));
  const config = descriptorOf('application/vnd.oci.empty.v1+json', Buffer.from('{}'));
  const referrer = manifestOf(artifactType, { config, layers: [descriptorOf(artifactType, bytes)], subject });
  await writeFile(placeOf(place, digestBytes(bytes)), bytes);
  const registry: Partial<RegistryPort> = {
    manifest: async (reference) => ok(reference === 'v1' ? manifest : referrer),
    referrers: async () => ok([digestBytes(referrer)]),
    download: async ({ blob, file: to }) => ok(await copyFile(placeOf(place, blob.digest), to)),
  };
  const root = await scratch(t);
  const deps = { store: createBlobStore(root, clock), registry: registry as RegistryPort, progress: () => {} };
  const digest = valueOf(await pullDocuments(deps, { repository: 'localhost/a', reference: 'v1' }, async () => []));
  const pulled = valueOf(await heldPackage(root, digest)) ?? assert.fail('it is not held');
  assert.deepEqual([digest, valueOf(contentsOf(pulled))], [subject.digest, valueOf(contentsOf(held))]);
  const { verified, ignored } = valueOf(await verifySignatures({} as TrustPolicy, pulled));
  assert.deepEqual([verified.length, ignored], [1, []]);
});

test('a document that changed on disk is noticed, and a package stays only while its release does', async (t) => {
  const { root, store, held, place } = await packed(t, []);
  await writeFile(placeOf(place, held.layout.recipe.digest), 'edited');
  assert.equal(refusalOf(await heldPackage(root, held.digest)).code, 'package-altered');
  const release = digestBytes('a release');
  await mkdir(placeOf(root, release));
  await store.usedBy(held.digest, release);
  await utimes(place, 0, 0);
  await store.sweep();
  assert.equal((await readdir(packagesDirectory(root))).length, 1);
  await removeTree(placeOf(root, release));
  await store.sweep();
  assert.equal(valueOf(await heldPackage(root, held.digest)), null);
});

test('a package that was pushed before stays while another push of it is unfinished', async (t) => {
  const { root, store, held, place } = await packed(t, []);
  await store.usedBy(held.digest, 'push');
  await writeFile(`${placeOf(place, held.layout.files.digest)}.upload-1`, '');
  const twoHoursAgo = clock.wallMs() / 1_000 - 7_200;
  await utimes(place, twoHoursAgo, twoHoursAgo);
  await store.sweep();
  assert.notEqual(valueOf(await heldPackage(root, held.digest)), null);
});

test('a package that is pulled again stays with the releases of its build, and with no others', async (t) => {
  const { root, store, held, place } = await packed(t, []);
  const { build } = valueOf(contentsOf(held)).statement;
  const [own, other] = [placeOf(root, digestBytes('own')), placeOf(root, digestBytes('other'))];
  for (const release of [own, other]) {
    await mkdir(release);
    await writeFile(join(release, 'release.json'), canonicalJson({ build: release === own ? build : digestBytes('') }));
  }
  await store.usedByReleasesOf(held.digest, build);
  await utimes(place, 0, 0);
  await store.sweep();
  assert.notEqual(valueOf(await heldPackage(root, held.digest)), null);
  await removeTree(own);
  await store.sweep();
  assert.equal(valueOf(await heldPackage(root, held.digest)), null);
});

test('I11: --ref names no package that the machine holds from another repository', async (t) => {
  const { root, held } = await packed(t, []);
  const { digest } = held;
  const empty: Partial<RegistryPort> = { manifest: async () => refused(refusal('package-unknown', 'It is empty.')) };
  const deps = { open: async () => empty as RegistryPort, judge: async () => ok(null) };
  const packages = createPackageSource({ releases: root, stages: root, clock, ...deps });
  const resolve = (repository: string, line: string, served?: Parameters<typeof packages.resolve>[3]) => {
    const text = `schema = "idunn.binding/v1"\ntarget = "a"\n[source]\npackage = "${repository}"\n${line}`;
    return packages.resolve(valueOf(parseBinding(text, 'a')), digest, signal, served);
  };
  const own = valueOf(await resolve('localhost/a', 'tag = "v1"')).package ?? assert.fail('it is no package');
  assert.equal(refusalOf(await resolve('localhost/b', 'tag = "v1"')).code, 'package-unknown');
  assert.equal(refusalOf(await resolve('localhost/b', 'tag = "v1"', own)).code, 'package-unknown');
  valueOf(await resolve('localhost/b', 'tag = "v1"', { ...own, repository: 'localhost/b' }));
  valueOf(await resolve('localhost/b', `digest = "${digest}"`));
});

test('a name has a host, and its port is no tag', () => {
  const digest = digestBytes('');
  assert.deepEqual(parsePackageName('lan:5000/a/b'), { repository: 'lan:5000/a/b', tag: null, digest: null });
  assert.deepEqual(parsePackageName(`[::1]:1/a:v1@${digest}`), { repository: '[::1]:1/a', tag: 'v1', digest });
  const wrong = [
    'acme/web',
    'ghcr.io/Acme/web',
    'https://ghcr.io/a',
    'ghcr.io/a/../b',
    'ghcr.io/a@sha256:1',
    'a:99999/b',
  ];
  assert.deepEqual(wrong.filter(parsePackageName), []);
});

test('a source is a package with one tag or digest, or it is commits', () => {
  const parse = (source: string) => parseBinding(`schema = "idunn.binding/v1"\ntarget = "a"\n[source]\n${source}`, 'a');
  const named = 'package = "ghcr.io/a/b"\n';
  assert.equal(valueOf(parse(`${named}tag = "v1"`)).binding.source.tag, 'v1');
  const faults = {
    [named]: /needs a tag or a digest/,
    [`${named}tag = "v1"\ndigest = "${digestBytes('')}"`]: /name only one/,
    [`${named}tag = "v1"\npush = true`]: /source.push: it is for commits/,
    'package = "ghcr.io/a/b:v1"\ntag = "v1"': /has its own field/,
    'push = true\ntag = "v1"': /there is no source.package/,
    'push = true': /minimum_revision is missing/,
  };
  for (const [source, fault] of Object.entries(faults)) assert.match(faultLines(parse(source)).join('\n'), fault);
});
