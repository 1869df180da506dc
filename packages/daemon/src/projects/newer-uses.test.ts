import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type AnyPlan, type BindingDocument, PUSHED_ORIGIN } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { canaryUses, projectUses, replicaUses } from './newer-uses.ts';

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

test('a setting bars the way back for as long as it is live, whatever the binding says now', async () => {
  const manager = { driver: 'compose', files: [], grants: [], untracked: {}, leftOut: ['caddy'] };
  const plans = [
    { schema: 'idunn.static-plan/v1', target: 'docs', route: { allow: ['10.0.0.0/8'] } },
    {
      schema: 'idunn.plan/v1',
      target: 'shop',
      route: { websites: [{ name: 'api' }] },
      launch: { manager, links: [{ name: 'cache' }] },
      source: { gitlinks: [] },
    },
  ];
  const uses = await projectUses(plans as unknown as AnyPlan[], { read: async () => ok(Buffer.alloc(0)) });
  assert.deepEqual(
    uses.map(({ what }) => what),
    [
      'docs admits only some addresses',
      'shop serves several websites',
      'shop runs without caddy, so it could not start again',
      'shop would lose its link to cache',
    ],
  );
});

test('canary rollouts bar the way back only for a project', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-canary-uses-'));
  t.after(() => rm(directory, { recursive: true }));
  await mkdir(join(directory, 'policies'), { mode: 0o755 });
  const plain = 'schema = "idunn.policy/v1"\n';
  const staged = `${plain}[rollout]\nstages = [{ share = 10, window_ms = 60000 }]\npass = { success_drop = 0.01 }\n`;
  for (const [name, text] of Object.entries({ plain, staged }))
    await writeFile(join(directory, `policies/${name}.toml`), text, { mode: 0o644 });
  const bindings = Object.entries({
    shop: { compose: {}, policy: 'staged' },
    blog: { compose: {}, policy: 'plain' },
    wiki: { compose: {} },
    notes: { policy: 'staged' },
  }).map(([target, binding]) => [target, { binding } as unknown as BindingDocument] as const);
  const uses = await canaryUses({ root: directory, bindings: new Map(bindings) });
  assert.deepEqual(
    uses.map(({ what }) => what),
    ['shop has canary rollouts, so it could not be deployed again'],
  );
});

test('one command frees the way back of replicas, and none of them edits the compose file', () => {
  function remedy(counts: object, compose: object, stopped: readonly string[] = []): string {
    const plan = { target: 'shop', launch: { manager: { driver: 'compose', ...counts } } } as unknown as AnyPlan;
    const bindings = new Map([['shop', { binding: { compose } } as unknown as BindingDocument]]);
    return replicaUses({ bindings }, [plan], stopped)[0]?.remedy ?? 'free';
  }
  const balanced = { replicas: { web: 2 } };
  assert.equal(remedy({}, {}), 'free');
  assert.match(remedy(balanced, {}), /^Run idunn down shop now/);
  assert.equal(remedy(balanced, {}, ['shop']), 'free');
  assert.equal(remedy(balanced, { replicas: { web: 2, job: 3 } }), 'Run idunn scale shop web=default job=default.');
  assert.equal(remedy({ scale: { job: 3 } }, {}), 'Run idunn up shop.');
});
