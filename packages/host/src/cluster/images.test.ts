import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { SealedRelease } from '@idunn/config';
import type { PushedImage } from '@idunn/drivers/registry';
import { digestBytes, ok } from '@idunn/kernel';
import { ClusterImages } from './images.ts';

test('I11: a push knows only its target’s layers, and reads another target’s record once', async (t) => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-images-'));
  let [target, layer] = ['', ''];
  const images = new ClusterImages({
    cluster: 'prod',
    host: { directories: { state: work.path, cache: work.path, releases: work.path }, release: {} },
    repository: () => 'registry.test/shop',
    releases: { installed: async () => ok({ target, artifacts: [] } as unknown as SealedRelease) },
  });
  const push = t.mock.method(images, 'push', async () => ok({ layers: { [layer]: {} } } as unknown as PushedImage));
  const recorded = t.mock.method(images, 'recorded');
  async function knownTo(...release: [target: string, layer: string]): Promise<string[]> {
    [target, layer] = release;
    await images.ensure(digestBytes(layer), { program: { kind: 'image', image: { artifact: 'image' } } });
    return Object.keys(push.mock.calls.at(-1)?.arguments[0]?.known ?? assert.fail()).sort();
  }
  assert.deepEqual([await knownTo('mail', 'm'), await knownTo('web', 'a')], [[], []]);
  recorded.mock.resetCalls();
  assert.deepEqual([await knownTo('web', 'b'), await knownTo('web', 'c')], [['a'], ['a', 'b']]);
  assert.ok(recorded.mock.calls.every(({ arguments: [release] }) => release !== digestBytes('m')));
  assert.deepEqual(await knownTo('mail', 'n'), ['m']);
});
