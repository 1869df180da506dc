import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ImageProgram, SealedRelease } from '@idunn/config';
import { openRegistry } from '@idunn/drivers/registry';
import { ClusterImages } from '@idunn/host';
import { type Digest, digestBytes, ok, systemTimers } from '@idunn/kernel';
import { type OpenRegistry, releaseDirectory } from '@idunn/release';
import { BASIC, startRegistry } from '../../proofs/lib/registry.ts';
import { NO_PODMAN, serveImage, startPodman } from './lib/podman.ts';

const skip = NO_PODMAN || (!existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed');
const APP = {
  id: 'app',
  files: [
    { path: 'bin/hello', executable: true },
    { path: 'start', link: 'bin/hello' },
  ],
};

test('Podman runs the images that Idunn puts together in a registry', { skip }, async (t) => {
  await using work = await mkdtempDisposable('/tmp/iimages-');
  const [registry, { podman }] = [await startRegistry(t, 'token'), await startPodman(t)];
  const base = await serveImage(t, { config: { Env: ['WORD=hello'] } });
  const [address, dockerConfig] = [`127.0.0.1:${registry.port}`, join(work.path, 'config.json')];
  await writeFile(dockerConfig, JSON.stringify({ auths: { [address]: { auth: BASIC } } }));
  const open: OpenRegistry = async (repository, access, signal) =>
    openRegistry({ repository, access, signal, dockerConfig, settings: {} }, systemTimers);
  const directories = { state: join(work.path, 'state'), cache: join(work.path, 'cache'), releases: work.path };
  const sealed = new Map<Digest, unknown>();
  const imagesOf = (cluster: string) =>
    new ClusterImages({
      cluster,
      host: { directories, release: { packages: { open } } },
      repository: () => `${address}/${cluster}`,
      releases: { installed: async (release) => ok(sealed.get(release) as SealedRelease) },
    });
  const rootOf = (name: string): string => releaseDirectory(work.path, digestBytes(name));

  async function ensure(name: string, image: ImageProgram['image'], artifacts: object[] = [APP], cluster = 'prod') {
    await mkdir(join(rootOf(name), 'app/bin'), { recursive: true });
    await writeFile(join(rootOf(name), 'app/bin/hello'), `#!/bin/sh\necho $WORD ${name}`);
    sealed.set(digestBytes(name), { target: 'web', artifacts });
    const said: string[] = [];
    const launch = { program: { kind: 'image', image } } as const;
    const had = await imagesOf(cluster).ensure(digestBytes(name), launch, t.signal, (text) => said.push(text));
    return had.ok ? { ...had.value, said: said.join('\n') } : assert.fail(`${had.refusal.code}: ${had.refusal.reason}`);
  }
  const run = ({ reference }: { readonly reference: string }) =>
    podman(
      'run',
      '--rm',
      '--pull=always',
      '--user=4321',
      `--authfile=${dockerConfig}`,
      reference,
      '/idunn/release/app/start',
    );

  const first = await ensure('first', base);

  await t.test('the base is copied once, and mounted within a registry', async () => {
    assert.match(first.said, /^pulling layer 1 of 1 .*\npushing layer 1 of 1: .*\npushing the files of web: 0.1 MB$/);
    assert.equal(await run(first), 'hello first\n');
    assert.match((await ensure('second', base)).said, /^pushing the files/);
    const mounted = await ensure('mounted', first.reference, [APP], 'other');
    assert.match(mounted.said, /^pushing the files/);
    assert.equal(await run(mounted), 'hello mounted\n');
  });

  await t.test('an image without artifacts is used as it is', async () => {
    const { reference, said, config } = await ensure('bare', base, []);
    assert.deepEqual([reference, said, config.Env], [base, '', ['WORD=hello']]);
    await assert.rejects(ensure('unknown', base.replace(/@.*/, `@${digestBytes('')}`)), /image-unavailable.*404/);
  });

  await t.test('K1: a registry that lost the image gets the same digest again', async () => {
    assert.equal((await ensure('first', base)).said, '');
    await registry.loseAll();
    assert.deepEqual(await ensure('first', base), first);
    assert.equal(await run(first), 'hello first\n');
  });

  await t.test('an archive is pushed, and its layers are compressed only once', async () => {
    const saved = async (name: string, ...more: object[]) => {
      await mkdir(rootOf(name));
      await podman('save', '--quiet', '--output', join(rootOf(name), 'image'), first.reference);
      return ensure(name, { artifact: 'image' }, [{ id: 'image' }, ...more], 'archives');
    };
    const [alone, beside] = [await saved('alone'), await saved('beside', APP)];
    assert.match(alone.said, /^pushing layer 1 of 2.*\npushing layer 2 of 2.*$/);
    assert.match(beside.said, /^pushing the files/);
    await podman('rmi', '--all', '--force');
    assert.deepEqual([await run(alone), await run(beside)], ['hello first\n', 'hello beside\n']);
  });

  await t.test('doctor tries the login', async () => {
    assert.equal((await imagesOf('prod').check()).verdict, 'good');
    await rm(dockerConfig);
    assert.match((await imagesOf('prod').check()).remedy ?? '', /docker login/);
  });

  await t.test('I9: a recorded image needs no registry, and its record goes with its release', async () => {
    await registry.stop();
    await rm(rootOf('second'), { recursive: true });
    await imagesOf('prod').collect();
    assert.equal((await ensure('first', base)).reference, first.reference);
    assert.equal(await imagesOf('prod').recorded(digestBytes('second')), null);
  });
});
