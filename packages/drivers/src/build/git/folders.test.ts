import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { bench, valueOf } from './testing/bench.ts';
import { smartServer } from './testing/git-servers.ts';
import { certificates } from './testing/https-origin.ts';

const SERVERS = [
  { version: 2, filters: true },
  { version: 0, filters: true },
  { version: 2, filters: false },
  { version: 0, filters: false },
] as const;

for (const { version, filters } of SERVERS) {
  test(`some folders are read over https: protocol ${version}, ${filters ? 'with' : 'no'} filters`, async (t) => {
    const { root, repository, source, caches, first } = await bench(t);
    await repository.write('wanted/a.txt', 'a');
    const head = await repository.commit('second');
    const other = await repository.git('rev-parse', 'HEAD:src/main.js');
    await repository.git('config', 'uploadpack.allowFilter', String(filters));
    const url = await smartServer(
      t,
      root,
      ({ headers }, response) => headers.authorization === undefined && Boolean(response.writeHead(401).end()),
      version,
    );
    const caFile = join(root, 'ca.pem');
    await copyFile(certificates, caFile);
    const login = {
      access: () => ({ credential: { name: 'token', storedFor: 'a' }, tokenUser: 'a', hostKeys: [], caFile }),
      readSecret: async () => ok(Buffer.from('token')),
    };
    const request = { origin: `${url}/origin/.git`, ref: null, folders: ['wanted'], knownCommit: null, login };
    const scratches = async () => (await readdir(caches)).filter((name) => name.startsWith('_'));

    const seen: unknown[] = [];
    const read = await source.readFolders(
      request,
      async (view) => {
        const taken = await view.read([...view.files.values()], 16, (_id, content) => void seen.push(String(content)));
        const words = ['-c', 'safe.directory=*', 'cat-file', '--batch-all-objects', '--batch-check'];
        const objects = String(
          execFileSync('git', words, { cwd: join(caches, ...(await scratches())), stdio: 'pipe' }),
        );
        seen.push(view.commit, [...view.files.keys()], objects.includes(first), objects.includes(other));
        return taken;
      },
      t.signal,
    );
    valueOf(read);
    assert.deepEqual(seen, ['a', head, ['wanted/a.txt'], false, !filters || version === 0]);
    assert.deepEqual(await scratches(), []);
    valueOf(await source.readFolders({ ...request, knownCommit: head }, () => assert.fail('nothing is new'), t.signal));
  });
}
