import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { driverOffers } from '@idunn/install/setup';
import { renderOffers } from './render.ts';

test('setup offers the drivers whose programs are installed, and that this user could use', async (t) => {
  const place = await mkdtemp(join(tmpdir(), 'offers-'));
  t.after(() => rm(place, { recursive: true }));
  assert.deepEqual(renderOffers(await driverOffers(true, place)), []);
  for (const name of ['docker', 'nft']) await writeFile(join(place, name), '');
  const drivers = async (isRoot: boolean) => (await driverOffers(isRoot, place)).map(({ driver }) => driver);
  assert.deepEqual([await drivers(true), await drivers(false)], [['container', 'nftables'], ['container']]);
  assert.match(
    renderOffers(await driverOffers(true, place)).join('\n'),
    /nft +route\.firewall = true +docs\/guides\/server/,
  );
});
