import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AnyPlan, PUSHED_ORIGIN } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { projectUses } from './newer-uses.ts';

interface Project {
  readonly files?: readonly string[];
  readonly volumes?: readonly string[];
  readonly modes?: string;
  readonly origin?: string;
  readonly pin?: string;
}

const DIGEST = `sha256:${'a'.repeat(64)}`;

async function usesOf({ files = [], volumes = [], modes = '', origin = 'https://a/b', pin = `a@${DIGEST}` }: Project) {
  const untracked = Object.fromEntries(
    ['more.yaml', 'conf/key', '.idunn-modes'].map((path) => [path, { secret: 's' }]),
  );
  const manager = {
    driver: 'compose',
    files: ['compose.yaml', ...files],
    grants: [],
    untracked,
    pinnedImages: { app: pin },
  };
  const source = { gitlinks: [{ path: 'theme', origin }] };
  const plan = {
    schema: 'idunn.plan/v1',
    target: 'shop',
    launch: { manager },
    source,
    state: { project: { volumes } },
  };
  const uses = await projectUses([plan as unknown as AnyPlan], { read: async () => ok(Buffer.from(modes)) });
  return uses.map(({ what, remedy }) => `${what}. ${remedy}`).join('\n');
}

test('read-only stored files and the owners of directories do not bar the way back to 6cc5d56c', async () => {
  assert.equal(await usesOf({ volumes: ['files/conf'], modes: 'directory 1000:1000 755 conf\n' }), '');
});

test('each use that 6cc5d56c would get wrong names the service, the cause and the way out', async () => {
  const modes = 'file 999:999 600 conf/key\n';
  assert.match(await usesOf({ files: ['more.yaml'] }), /^shop runs the stored .*\. Commit more\.yaml\. .*$/);
  assert.match(await usesOf({ origin: PUSHED_ORIGIN }), /^shop has the pushed submodule theme.*source\.submodule.*$/);
  assert.match(await usesOf({ volumes: ['files/conf/key'], modes }), /^shop would lose what .* conf\/key\..*:ro.*$/);
  assert.match(await usesOf({ modes }), /^shop would lose the owner and mode of the stored conf\/key\..*$/);
  assert.match(await usesOf({ pin: DIGEST }), /^shop would keep its present image of app .*$/);
});
