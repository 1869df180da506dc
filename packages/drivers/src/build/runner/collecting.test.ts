import assert from 'node:assert/strict';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Digest, digestJson } from '@idunn/kernel';
import { stagesDirectory } from '@idunn/release';
import { app } from './testing/app.ts';
import { never, refusalOf, silent, valueOf } from './testing/fleet.ts';

test('F4: what is kept, and what was sealed a moment ago, is never collected; the rest goes', async (context) => {
  const { seal, release, repository, fleet, plan, first } = await app(context);
  const sealed: Digest[] = [];
  for (const n of [1, 2, 3]) {
    await repository.write('server.js', `console.log(${n})`);
    await repository.commit(`version ${n}`);
    sealed.push((await seal()).release);
  }
  const [one, two, three] = sealed as [Digest, Digest, Digest];
  valueOf(await release.materialize(await plan(first), never(), silent));
  await release.collect([one]);
  valueOf(await release.installed(one));
  assert.equal(refusalOf(await release.installed(two)).code, 'release-missing');
  // Nobody has written it down yet: its caller is about to.
  valueOf(await release.installed(three));
  assert.deepEqual(await readdir(stagesDirectory(fleet.directories.cache)), []);
  await release.collect([one, three]);
  // The last build would be spared.
  await release.freeCaches();
  await release.collect([one]);
  assert.equal(refusalOf(await release.installed(three)).code, 'release-missing');
  assert.deepEqual((await readdir(fleet.directories.releases)).toSorted(), [one.slice(7), 'plans'].toSorted());
  assert.equal((await readdir(join(fleet.directories.releases, 'plans'))).length, 1);
});

test('F4: a release goes only once that is recorded, and what is not this authority’s stays', async (context) => {
  const { seal, release, fleet } = await app(context);
  const sealed = await seal();
  const { releases } = fleet.directories;
  const [file, link, foreign] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [string, string, string];
  await writeFile(join(releases, file), 'an operator’s');
  await symlink(join(releases, sealed.release.slice(7)), join(releases, link));
  await mkdir(join(releases, foreign));
  const { stepsMs: _, release: __, ...body } = { ...sealed, stepsMs: 0, sealedBy: 'ed25519:another' };
  await writeFile(join(releases, foreign, 'release.json'), JSON.stringify({ ...body, release: digestJson(body) }));
  await release.collect([sealed.release]);
  await release.freeCaches();
  const asked: unknown[] = [];
  await release.collect([], (digest, record) => {
    asked.push([digest, record?.revision]);
    return Promise.resolve(false);
  });
  assert.deepEqual(asked, [[sealed.release, sealed.revision]]);
  valueOf(await release.installed(sealed.release));
  await release.collect([], () => Promise.resolve(true));
  assert.deepEqual((await readdir(releases)).toSorted(), [file, link, foreign, 'plans']);
});

test('F4: collecting while something is sealed takes neither its stage nor its release', async (context) => {
  const { release, plan } = await app(context);
  const planned = await plan();
  let collected: Promise<void> | undefined;
  const sealed = valueOf(
    await release.seal(planned, never(), ({ step }) => {
      if (step === 'compile' || step === 'install') collected = release.collect([]);
    }),
  );
  await collected;
  valueOf(await release.installed(sealed.release));
});
