import assert from 'node:assert/strict';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DaemonContext } from '../context.ts';
import { openFleet } from './fleet-source.ts';
import { Policies } from './policies.ts';

const bindingOf = (target: string, more = ''): string => `schema = "idunn.binding/v1"
target = "${target}"
${more}
[source]
origin = "/srv/${target}"
ref = "refs/heads/main"
minimum_revision = "${'a'.repeat(40)}"
`;

const policyOf = (share: number): string =>
  `schema = "idunn.policy/v1"\n[rollout]\nstages = [{ share = ${share}, window_ms = 1000 }]\n`;

/** A fleet in which only `web` names a policy. Its timers of under a second fire at once, the others never. */
async function stage(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-policies-'));
  const write = (file: string, text: string) => writeFile(join(directory, file), text, { mode: 0o644 });
  for (const name of ['bindings', 'policies']) await mkdir(join(directory, name), { mode: 0o755 });
  await write('fleet.toml', 'schema = "idunn.fleet/v1"\nid = "test"\n');
  await write('bindings/web.toml', bindingOf('web', 'policy = "careful"'));
  await write('bindings/plain.toml', bindingOf('plain'));
  await write('policies/careful.toml', policyOf(5));
  const opened = await openFleet(directory, { root: false, home: directory, environment: {} });
  assert.ok(opened.ok);
  const after = (ms: number, act: () => void) => {
    const due = ms < 1_000 ? setImmediate(act) : undefined;
    return () => clearImmediate(due);
  };
  const policies = new Policies({
    fleet: opened.value,
    machine: { timers: { after } },
    log: console,
  } as unknown as DaemonContext);
  t.after(async () => {
    await policies.stop();
    await rm(directory, { recursive: true });
  });
  const read = async (target: string): Promise<unknown> => {
    await opened.value.read();
    const found = await policies.read(target);
    if (found.kind === 'seen') return found.value.rollout?.stages[0]?.share;
    return found.kind === 'unknown' ? found.because : found.kind;
  };
  return { directory, fleet: opened.value, policies, write, read };
}

test('a policy is read as its file is now, and whatever hides it is unknown', async (t) => {
  const { directory, fleet, write, read } = await stage(t);
  const file = join(directory, 'policies/careful.toml');
  assert.deepEqual([await read('web'), await read('plain'), await read('observer')], [5, 'absent', 'absent']);
  await write('policies/careful.toml', policyOf(6));
  assert.equal(await read('web'), 6);
  await write('policies/careful.toml', policyOf(100));
  assert.match(String(await read('web')), /careful\.toml:3:\d+: .*less than 100/);
  assert.deepEqual(
    fleet.last.faults.map((fault) => fault.file),
    [file],
  );
  await write('policies/careful.toml', policyOf(7));
  await chmod(file, 0o666);
  assert.match(String(await read('web')), /the file is not followed/);
  await rm(file);
  assert.match(String(await read('web')), /web\.toml:3:\d+: there is no file/);
  await write('bindings/web.toml', bindingOf('web', 'policy = "careful"\nmistyped = 1'));
  await write('bindings/plain.toml', bindingOf('plain', 'mistyped = 1'));
  assert.match(String(await read('web')), /unknown field mistyped/);
  assert.equal(await read('plain'), 'absent');
});

test('the engine is told of the targets whose policy has changed', async (t) => {
  const { policies, write } = await stage(t);
  const told = (target: string) =>
    new Promise((resolve) => policies.subscribe((targets) => targets.includes(target) && resolve(targets)));
  policies.start();
  assert.deepEqual(await told('web'), ['web']);
  assert.deepEqual((await Promise.all([told('web'), write('policies/careful.toml', policyOf(9))]))[0], ['web']);
  await Promise.all([told('web'), write('bindings/web.toml', bindingOf('web', 'policy = "careful"\ntenant = "acme"'))]);
  await Promise.all([told('plain'), write('bindings/plain.toml', bindingOf('plain', 'policy = "careful"'))]);
});
