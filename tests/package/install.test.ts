import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { followPage, served } from '../e2e/lib/page.ts';
import { USERS_PATH } from './lib/machine.ts';
import { ROOT, User } from './lib/user.ts';

const user = new User();
after(() => user.leave());
const packed = user.pack();

/** Installs the command into an empty place, and does there all that the first page for users says. */
function installed(name: string, source: string): void {
  test(`${name} brings the command, and it does the main job`, async (t) => {
    const node = user.run(user.work, 'node', '--version');
    const prefix = user.install(source);
    assert.deepEqual(readdirSync(join(prefix, 'bin')), ['idunn'], 'no node is put beside the user’s own');
    assert.equal(user.run(user.work, 'node', '--version'), node);
    assert.ok(!readdirSync(user.home).includes('.npmrc'), 'what npm is set to stays');
    const idunn = join(prefix, 'bin/idunn');
    assert.match(user.run(user.work, idunn, '--version'), /^\d+\.\d+\.\d+$/);
    const fleet = await followPage(t, { idunn: [idunn], path: USERS_PATH });

    const before = await served();
    user.install(packed, prefix);
    assert.equal(await served(), before, 'an upgrade is not noticed by what runs');
    user.run(user.work, idunn, '--fleet', fleet, 'restart', 'notes');
    assert.equal(await served(), before, 'and the daemon from before goes on with it');
  });
}

installed('a package from npm pack', packed);
installed('a git address', `git+file://${ROOT}#${user.run(ROOT, 'git', 'rev-parse', 'HEAD')}`);
