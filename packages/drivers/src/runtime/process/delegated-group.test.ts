import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { accessSync, chownSync, constants, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { bornInside, parseHierarchies, removeGroup } from '@idunn/system';

const hierarchy = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8')).find(({ name }) => name === 'unified');
const skip = canDelegate() ? false : 'only root can delegate a control group';

function canDelegate(): boolean {
  if (process.geteuid?.() !== 0 || hierarchy === undefined) return false;
  try {
    accessSync(hierarchy.mount, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

const NOBODY = 65_534;
const ASK = `
import { readFileSync } from 'node:fs';
import { systemTimers } from '@idunn/kernel';
import { delegatedGroup } from ${JSON.stringify(new URL('delegated-group.ts', import.meta.url).href)};
const group = await delegatedGroup('trial', systemTimers);
console.log(JSON.stringify({ group, own: /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))[1] }));
`;

/** What an ordinary user's daemon finds that was started in a group of this name, delegated to it. */
async function startedIn(t: TestContext, name: string) {
  assert.ok(hierarchy !== undefined);
  const path = `/idunn-test-${process.pid}-${name}`;
  const directory = join(hierarchy.mount, path);
  mkdirSync(directory);
  t.after(() => removeGroup(directory));
  for (const file of ['', 'cgroup.procs', 'cgroup.subtree_control']) chownSync(join(directory, file), NOBODY, NOBODY);
  const words = ['--conditions=source', '--input-type=module', '--eval', ASK];
  const options = { uid: NOBODY, gid: NOBODY, env: {}, cwd: import.meta.dirname };
  const asked = bornInside([{ hierarchy, path }], () => promisify(execFile)(process.execPath, words, options));
  const answer = JSON.parse((await asked).stdout) as { group: string | null; own: string };
  return { path, ...answer };
}

test('a daemon that is not root leaves the group that is delegated to it for one below', { skip }, async (t) => {
  const { path, group, own } = await startedIn(t, 'delegated');
  assert.equal(group, path);
  assert.equal(own, `${path}/idunn-daemon`);
});

test('it stays where it is in a service of systemd, which would start no other daemon there', { skip }, async (t) => {
  const { path, group, own } = await startedIn(t, 'unit.service');
  assert.equal(group, null);
  assert.equal(own, path);
});
