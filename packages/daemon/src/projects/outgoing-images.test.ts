import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type AnyPlan, PROJECT_ARTIFACTS } from '@idunn/config';
import type { Hosts } from '../hosts/machines/hosts.ts';
import { publishedImages } from './outgoing-images.ts';

const IMAGE = { id: `sha256:${'a'.repeat(64)}`, pulledAs: null, volumes: [], ports: [] };

async function verdictOn(web: object, secrets: readonly object[] = [{ name: 'TOKEN' }]): Promise<string> {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-outgoing-'));
  const images = { db: { ...IMAGE, name: 'postgres' }, web: { ...IMAGE, ...web } };
  await writeFile(join(root.path, PROJECT_ARTIFACTS.images), JSON.stringify(images));
  const plan = { target: 'shop', launch: { manager: { driver: 'compose' }, secrets } } as unknown as AnyPlan;
  const outcome = await publishedImages({} as Hosts, plan, root.path);
  return outcome.ok ? 'published' : outcome.refusal.reason;
}

test('an image is published only if it holds no stored file and no secret argument', async () => {
  assert.equal(await verdictOn({ name: null, secretArgs: [] }), 'published');
  assert.match(await verdictOn({ name: null, secretArgs: [], uploads: { '.env': 'a' } }), /web may hold \.env/);
  assert.match(await verdictOn({ name: null, secretArgs: ['NPM_TOKEN'] }), /build argument NPM_TOKEN/);
});

test('an image that an earlier version built is published only if its project has no secret', async () => {
  assert.match(await verdictOn({ name: null }), /An earlier version of Idunn built the image of web/);
  assert.equal(await verdictOn({ name: null }, []), 'published');
});
