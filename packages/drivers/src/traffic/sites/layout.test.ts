import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FLIP, MANIFEST } from './layout.ts';
import { SiteRouteStore } from './route-store.ts';
import { follow } from './server/release.ts';

const golden = (name: string): string => join(import.meta.dirname, '../../../golden', name);

test('a release directory is served from the files of the first format', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-layout-'));
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'tx-2/site'), { recursive: true });
  for (const name of ['site/index.html', 'config.json']) writeFileSync(join(directory, 'tx-2', name), '');
  copyFileSync(golden('site-release-v1.json'), join(directory, 'tx-2', MANIFEST));
  copyFileSync(golden('site-flip-v1.json'), join(directory, 'tx-2', FLIP));
  symlinkSync('tx-2', join(directory, 'current'));
  const release = follow(join(directory, 'current'))();
  const digest = `sha256:${'a'.repeat(64)}`;
  assert.deepEqual(
    [release.id, release.fallback, release.tree.find('index.html')?.digest, release.beside.find('config.json')?.digest],
    ['tx-2', 'index.html', digest, digest],
  );
  assert.deepEqual(
    [999, 1_000].map((nowMs) => release.earlierWith('app.0a1b2c3d.js', nowMs) !== undefined),
    [true, false],
  );
});

test('the first format of the routed sites is read, and another is refused', () => {
  const sites = new SiteRouteStore(golden('routed-sites-v1.json')).read();
  assert.equal(sites.ok && sites.value.get('shop')?.link, '/srv/shop/current');
  const other = new SiteRouteStore(golden('site-flip-v1.json')).read();
  assert.equal(other.ok || other.refusal.code, 'site-routes-unusable');
});
