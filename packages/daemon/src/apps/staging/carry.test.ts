import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PROJECT_ARTIFACTS } from '@idunn/config';
import { ok, refusal, refused } from '@idunn/kernel';
import { carryBuild } from './carry.ts';

const BUILT = `sha256:${'a'.repeat(64)}`;
const SERVED = `sha256:${'b'.repeat(64)}`;
const WITHDRAWN = `sha256:${'c'.repeat(64)}`;
const image = (id: string, name: string | null) => ({
  id,
  name,
  pulledAs: name === null ? null : `${name}@${id}`,
  volumes: [],
  ports: [],
});
const IMAGES = {
  web: image(BUILT, null),
  worker: image(BUILT, null),
  db: image(SERVED, 'postgres'),
  wiki: image(WITHDRAWN, 'wiki'),
};

/** Carries a project's build from the daemon's machine, which has copies of the images `kept`, to an agent. */
async function carry(t: TestContext, kept: readonly string[]) {
  const root = await mkdtemp(join(tmpdir(), 'carry-'));
  t.after(() => rm(root, { recursive: true }));
  const list = join(root, PROJECT_ARTIFACTS.images);
  await mkdir(dirname(list), { recursive: true });
  await writeFile(list, JSON.stringify(IMAGES));

  const sent: string[] = [];
  const archive = async (_: string, id: string) =>
    kept.includes(id) ? ok([]) : refused(refusal('image-unavailable', `no copy of ${id}`));
  const upload = async (_: unknown, { id }: { id: string }) => ok(sent.push(id));
  const hosts = {
    local: { projectImages: { archive } },
    agentOf: (machine: string) => (machine === 'far' ? { transfers: { upload } } : null),
    withFiles: (_: unknown, __: unknown, use: (root: string) => unknown) => use(root),
  };
  const work = {
    context: { directories: { cache: root } },
    drivers: { hosts, builds: { export: async () => ok('') } },
    progress: () => {},
  };
  const plan = { target: 'shop-staging', machine: 'local', launch: { manager: { driver: 'compose' } } };
  const carried = await carryBuild(work as never, { plan } as never, { machine: 'far' } as never);
  return { carried, sent };
}

test('a promotion sends built and withdrawn images once, and leaves the others to their registry', async (t) => {
  const { carried, sent } = await carry(t, [BUILT, WITHDRAWN]);
  assert.ok(carried.ok);
  assert.deepEqual(sent, [BUILT, WITHDRAWN]);
});

test('a promotion is refused if a built image has no copy', async (t) => {
  const { carried } = await carry(t, [WITHDRAWN]);
  assert.equal(!carried.ok && carried.refusal.code, 'image-unavailable');
});
