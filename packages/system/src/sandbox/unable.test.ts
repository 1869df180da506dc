import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unable } from './unable.ts';

const failure = { said: '', version: 'bubblewrap 0.9.0', uid: 1_000, setting: () => null };
const UBUNTU = 'kernel.apparmor_restrict_unprivileged_userns';

test('a bubblewrap that is too old is told by its version, with the one that is needed', () => {
  const { reason, remedy } = unable({
    ...failure,
    said: 'bwrap: Unknown option --disable-userns\n',
    version: 'bubblewrap 0.6.1',
  });
  assert.match(reason, /^bubblewrap 0\.6\.1 is older than 0\.8/);
  assert.match(remedy, /Install bubblewrap 0\.8 or newer/);
});

test('a rule against user namespaces is told by its name, with the way out', () => {
  const ruled = (name: string, value: string) => (asked: string) => (asked === name ? value : null);
  for (const said of [
    'bwrap: setting up uid map: Permission denied',
    'bwrap: loopback: Failed RTM_NEWADDR: Operation not permitted',
  ]) {
    const { reason, remedy } = unable({ ...failure, said, setting: ruled(UBUNTU, '1') });
    assert.match(reason, /Ubuntu’s rule kernel\.apparmor_restrict_unprivileged_userns=1/);
    assert.ok(reason.includes(said));
    assert.match(remedy, /AppArmor profile, as docs\/guides\/builds\.md shows/);
  }
  const said = 'bwrap: No permissions to create new namespace';
  const old = unable({ ...failure, said, setting: ruled('kernel.unprivileged_userns_clone', '0') });
  assert.match(old.remedy, /sysctl -w kernel\.unprivileged_userns_clone=1/);
});

test('a rule that is off, that does not hold for root, or that has nothing to do with it is not blamed', () => {
  const said = 'bwrap: setting up uid map: Permission denied';
  const on = (name: string) => (name === UBUNTU ? '1' : null);
  for (const other of [
    { ...failure, said, setting: () => '2' },
    { ...failure, said, uid: 0, setting: on },
    { ...failure, said: 'bwrap: execvp /usr/bin/true: No such file or directory', setting: on },
  ]) {
    assert.match(unable(other).reason, /^bubblewrap could not make a sandbox: bwrap: /);
  }
});
