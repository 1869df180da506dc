import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readdir, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { type PrebuiltArtifact, planDigest, whyIncomplete } from '@idunn/config';
import { digestBytes, randomIds, systemClock } from '@idunn/kernel';
import { keepUpload, stageId } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, never, refusalOf, silent, valueOf } from './testing/fleet.ts';

async function app(context: TestContext) {
  const work = await temporary(context);
  const { repository, first } = await appRepository(join(work, 'origin'));
  const text = bindingText(repository.path, first).replace(/\[runner\.build\]\n.*\n.*\n/, '');
  const made = await bench(context, { bindings: { app: `${text}[prebuilt]\nupload = true\nmax_bytes = 1000\n` } });
  const { cache } = made.fleet.directories;
  await mkdir(cache, { recursive: true });
  const binding = made.fleet.bindings.get('app')?.binding;
  assert.ok(binding);
  const send = (content: AsyncIterable<Buffer>, announcedBytes = 0) =>
    keepUpload({ cache, clock: systemClock(), ids: randomIds }, { binding, content, announcedBytes });
  const upload = async (id: string, bytes: Buffer): Promise<PrebuiltArtifact> => {
    const { sha256 } = valueOf(await send(Readable.from([bytes])));
    return { id, sha256, url: null, broughtBy: 'user:ada' };
  };
  const dist = join(work, 'dist');
  await mkdir(join(dist, 'bin'), { recursive: true });
  await writeFile(join(dist, 'bin/server.js'), 'built elsewhere');
  const both = async () => [
    await upload('notice', Buffer.from('notice')),
    await upload('server', execFileSync('tar', ['-C', dist, '-cz', '.'])),
  ];
  const plan = (prebuilt: readonly PrebuiltArtifact[]) =>
    made.release.plan({ target: 'app', choices: { prebuilt } }, never());
  return {
    ...made,
    dist,
    uploads: join(cache, 'prebuilt/app'),
    stages: join(cache, 'stages'),
    send,
    upload,
    both,
    plan,
  };
}

test('I6: uploaded artifacts are sealed without a runner or a source tree, wherever a death fell', async (t) => {
  const { release, plan, both, calls, uploads, stages } = await app(t);
  const planned = valueOf(await plan(await both())).plan;
  const stage = join(stages, stageId('app', planDigest(planned)));
  const materialize = async () => valueOf(await release.materialize(planned, never(), silent));
  const deaths = [
    () => mkdir(stage, { recursive: true }),
    async () => {
      await materialize();
      await rm(join(stage, 'tmp/server'));
      await writeFile(join(stage, 'tmp/server'), 'half a file');
    },
    async () => {
      await materialize();
      for (const half of ['server.draft/bin', 'server/stale'])
        await mkdir(join(stage, 'tree', half), { recursive: true });
      await writeFile(join(stage, 'tree/server/stale/file'), '');
    },
  ];
  const releases = new Set<string>();
  for (const died of deaths) {
    await both();
    await died();
    const sealed = valueOf(await release.seal(planned, never(), silent));
    assert.equal(sealed.entry?.digest, digestBytes('built elsewhere'));
    assert.deepEqual([await readdir(uploads), await readdir(stages)], [[], []]);
    // After the seal and before its record, the uploads are gone.
    releases.add(sealed.release).add(valueOf(await release.seal(planned, never(), silent)).release);
    await release.collect([sealed.release]);
    await release.collect([]);
  }
  assert.equal(releases.size, 1);
  assert.deepEqual([calls.stage, calls.run], [0, 0]);
});

test('every artifact of the recipe must be brought, be there, and keep its links inside', async (t) => {
  const { release, plan, both, upload, dist, uploads } = await app(t);
  const notice = await upload('notice', Buffer.from('notice'));
  assert.match(whyIncomplete(valueOf(await plan([notice])).plan)?.remedy ?? '', /--artifact server=DIRECTORY,/);
  assert.match(refusalOf(await plan([{ ...notice, id: 'other' }])).reason, /no artifact other; it has server, notice/);
  assert.equal(refusalOf(await plan([{ ...notice, url: 'https://localhost/a' }])).code, 'prebuilt-not-admitted');
  await symlink('../..', join(dist, 'out'));
  const planned = valueOf(await plan(await both())).plan;
  assert.equal(refusalOf(await release.seal(planned, never(), silent)).code, 'artifact-unsafe');
  await release.collect([]);
  await rm(uploads, { recursive: true });
  assert.equal(refusalOf(await release.seal(planned, never(), silent)).code, 'prebuilt-missing');
});

test('uploads are bounded, leave nothing when they break off, and go when nobody comes for them', async (t) => {
  const { release, send, upload, uploads } = await app(t);
  assert.equal(refusalOf(await send(Readable.from([]), 1_001)).code, 'prebuilt-too-large');
  assert.equal(refusalOf(await send(Readable.from([Buffer.alloc(1_001)]))).code, 'prebuilt-too-large');
  async function* breaking(): AsyncGenerator<Buffer> {
    yield Buffer.alloc(10);
    throw new Error('gone');
  }
  await assert.rejects(send(breaking()), /gone/);
  assert.deepEqual(await readdir(uploads), []);
  for (const fill of [1, 2, 3, 4, 5, 6]) await upload('server', Buffer.alloc(1_000, fill));
  const [old = '', ...others] = await readdir(uploads);
  assert.equal(others.length, 3);
  await writeFile(join(uploads, '.partial-of-a-dead-daemon'), '');
  for (const name of [old, '.partial-of-a-dead-daemon']) await utimes(join(uploads, name), 0, 0);
  await release.collect([]);
  assert.deepEqual(await readdir(uploads), others);
});
