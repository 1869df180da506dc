import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type LaunchContract, type SealedRelease, sealedArtifact } from '@idunn/config';
import { examplePlan, refusalOf, valueOf } from '@idunn/config/testing';
import {
  digestBytes,
  freshSeed,
  ok,
  refusal,
  refused,
  signEnvelope,
  signingKeyFromSeed,
  systemClock,
} from '@idunn/kernel';
import { createDigestMemo } from '../adapters/digest-memo.ts';
import type { Workbench } from '../contracts/workbench.ts';
import { createCompiledCache } from './cache.ts';
import { compiledDirectory, removeCompiled } from './entries.ts';

/** A compiler that writes ten bytes, in a cache with room for two results. */
async function bench(t: TestContext) {
  const releases = await mkdtemp(join(tmpdir(), 'compiled ä-'));
  t.after(() => rm(releases, { recursive: true }));
  const compiler = join(releases, 'compiler');
  await writeFile(compiler, 'one');
  const world = { runs: 0, kernel: '6.1', nowMs: 1_000, leaves: 'file' as 'file' | 'link' | 'error' };
  const workbench: Workbench = async (_, work) => {
    const directory = join(releases, `stage-${(world.runs += 1)}`);
    await mkdir(directory);
    const output = join(directory, 'output');
    return work({
      directory,
      place: async () => true,
      async run(_tool, _signal, line) {
        line('bad magic');
        if (world.leaves === 'error') return refused(refusal('step-failed', 'It ended with 1.'));
        await (world.leaves === 'link' ? symlink(compiler, output) : writeFile(output, '0123456789'));
        return ok({ durationMs: 1, outputBytes: 0, contacted: [] });
      },
    });
  };
  const cache = createCompiledCache({
    releases,
    workbench,
    key: signingKeyFromSeed(freshSeed()),
    clock: { ...systemClock(), wallMs: () => (world.nowMs += 1_000) },
    digests: createDigestMemo(systemClock()),
    machine: async () => world.kernel,
    limitBytes: 20,
  });
  const { launch } = examplePlan();
  const ask = (source = 'a', { args = ['compile'], memoryBytes = 1 } = {}) => {
    const files = [{ path: '', digest: digestBytes(source), bytes: 1, executable: false }];
    const release = { target: 'app', release: digestBytes('r'), artifacts: [sealedArtifact('app', 'file', files)] };
    const asked = {
      program: { ...launch.program, path: compiler },
      limits: { ...launch.limits, memoryBytes },
      compiled: [{ artifact: 'app', path: '', args, timeoutMs: 1 }],
    } as Partial<LaunchContract> as LaunchContract;
    return cache(asked, release as Partial<SealedRelease> as SealedRelease, t.signal, () => undefined);
  };
  const fileOf = async (...asked: Parameters<typeof ask>): Promise<string> =>
    valueOf(await ask(...asked))['app/'] ?? '';
  return { world, compiler, releases, ask, fileOf };
}

test('an entry is made once, and anew for another source, compiler, argv, limit or machine', async (t) => {
  const { world, compiler, fileOf } = await bench(t);
  const files = await Promise.all([fileOf(), fileOf()]);
  assert.deepEqual([files[0], world.runs], [files[1], 1]);
  files.push(await fileOf('b'), await fileOf('a', { args: ['-O'] }), await fileOf('a', { memoryBytes: 2 }));
  await writeFile(compiler, 'another');
  files.push(await fileOf());
  world.kernel = '6.2';
  files.push(await fileOf());
  assert.equal(new Set(files).size, 6);
});

test('an entry whose bytes or signature differ is compiled again', async (t) => {
  const { world, fileOf } = await bench(t);
  const [file, other] = [await fileOf(), await fileOf('b')];
  const signatureOf = (entry: string): string => join(dirname(entry), 'signature.json');
  const { payload, payloadType } = JSON.parse(await readFile(signatureOf(file), 'utf8')) as Record<string, string>;
  const statement: unknown = JSON.parse(Buffer.from(payload ?? '', 'base64').toString());
  const damages = [
    [file, '0123456780'],
    [signatureOf(file), '{'],
    [signatureOf(file), await readFile(signatureOf(other), 'utf8')],
    [signatureOf(file), JSON.stringify(signEnvelope(statement, [signingKeyFromSeed(freshSeed())], payloadType))],
    [signatureOf(file), null],
  ] as const;
  for (const [path, text] of damages) {
    const runs = world.runs;
    await rm(path);
    if (text !== null) await writeFile(path, text);
    assert.deepEqual([await readFile(await fileOf(), 'utf8'), world.runs], ['0123456789', runs + 1], String(text));
  }
});

test('the entry that was used longest ago makes room, and a removal takes only its target’s', async (t) => {
  const { world, releases, fileOf } = await bench(t);
  for (const source of ['a', 'b', 'a', 'c', 'a', 'c']) await fileOf(source);
  const count = async (): Promise<number> => (await readdir(compiledDirectory(releases))).length;
  await removeCompiled(releases, 'ap');
  assert.deepEqual([world.runs, await count()], [3, 2]);
  await removeCompiled(releases, 'app');
  assert.equal(await count(), 0);
});

test('a compiler that fails, or leaves a link, is refused', async (t) => {
  const { world, ask } = await bench(t);
  world.leaves = 'error';
  assert.deepEqual(refusalOf(await ask()).detail, { lastLines: ['bad magic'] });
  world.leaves = 'link';
  assert.match(refusalOf(await ask()).reason, /left no file/);
});
