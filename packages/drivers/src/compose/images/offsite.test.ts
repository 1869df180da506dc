import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ImageWork } from './call.ts';
import { loadBuiltImage } from './offsite.ts';

const HEX = 'a'.repeat(64);

test('a backup’s image is offered to Docker only on the architecture that built it', async (t) => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-built-'));
  const folder = join(root.path, '.idunn-images');
  await mkdir(join(folder, 'store/images'), { recursive: true });
  await writeFile(join(folder, 'store/images', HEX), '[]');
  const work = { context: { engine: { socket: join(root.path, 'no-docker') } }, signal: t.signal } as ImageWork;
  async function loadFrom(architecture: string) {
    const images = { web: { id: `sha256:${HEX}`, name: null, pulledAs: null, volumes: [], ports: [] } };
    await writeFile(join(folder, 'built.json'), JSON.stringify({ commit: 'one', architecture, images }));
    return loadBuiltImage(work, { root: root.path, commit: 'one' }, { service: 'web' });
  }
  assert.partialDeepStrictEqual(await loadFrom(process.arch), { refusal: { code: 'image-unavailable' } });
  assert.equal(await loadFrom('another'), null);
});
