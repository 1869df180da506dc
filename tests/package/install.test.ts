import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ownVersion } from '@idunn/kernel/helper';
import { followPage, served } from '../e2e/lib/page.ts';
import { USERS_PATH } from './lib/machine.ts';
import { ROOT, User } from './lib/user.ts';

// Packing and installing each take minutes on a busy machine. So each is a test of its own: it has its own time limit,
// and its end shows `verify` that this file is not stuck.
const user = new User();
after(() => user.leave());
let packed = '';

test('the repository is packed', async () => {
  packed = await user.pack();
  assert.match(packed, /\/idunn-[\d.]+\.tgz$/);
});

/** Installs the command into an empty place, and does there all that the first page for users says. */
function installed(name: string, source: () => Promise<string>): void {
  let prefix = '';

  test(`${name} brings the command`, async () => {
    const node = await user.run(user.work, 'node', '--version');
    prefix = await user.install(await source());
    assert.deepEqual(readdirSync(join(prefix, 'bin')), ['idunn'], 'no node is put beside the user’s own');
    assert.equal(await user.run(user.work, 'node', '--version'), node);
    assert.ok(!readdirSync(user.home).includes('.npmrc'), 'what npm is set to stays');
    // Only the package has this clone's uncommitted changes.
    const committed = (version: string): string => version.replace(/\.modified$/, '');
    const version = await user.run(user.work, join(prefix, 'bin/idunn'), '--version');
    assert.equal(committed(version), committed(ownVersion()));
  });

  test(`the command from ${name} does the main job`, async (t) => {
    assert.notEqual(prefix, '', 'it was not installed');
    const idunn = join(prefix, 'bin/idunn');
    const fleet = await followPage(t, { idunn: [idunn], path: USERS_PATH });

    const before = await served();
    await user.install(packed, prefix);
    assert.equal(await served(), before, 'an upgrade is not noticed by what runs');
    await user.run(user.work, idunn, '--fleet', fleet, 'restart', 'notes');
    assert.equal(await served(), before, 'and the daemon from before goes on with it');
  });
}

installed('a package from npm pack', async () => packed);
installed('a git address', async () => `git+file://${ROOT}#${await user.run(ROOT, 'git', 'rev-parse', 'HEAD')}`);

test('npm run archive makes both archives, and the installer and npm replace each other', async () => {
  const into = join(user.work, 'archives');
  await user.run(ROOT, 'npm', 'run', 'archive', '--', '--into', into);
  const sums = readdirSync(into).filter((name) => name.endsWith('.sha256'));
  assert.match(await user.run(into, 'sha256sum', '-c', ...sums), /-arm64\.tar\.gz: OK\n.*-x64\.tar\.gz: OK$/);
  const prefix = await user.install(packed);
  const version = (): Promise<string> => user.run(user.work, join(prefix, 'bin/idunn'), '--version');
  const expected = await version();
  await user.run(user.work, 'sh', join(into, 'install.sh'), '--prefix', prefix);
  assert.equal(await version(), expected);
  // A version before 0.2.0 gives an archive to npm.
  await user.install(join(into, `idunn-${expected}-linux-${process.arch}.tar.gz`), prefix);
  assert.equal(await version(), expected);
});
