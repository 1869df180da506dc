import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostOf } from '../remote/host.ts';
import { isEmpty, planServerSetup, planServerUpgrade } from './plan.ts';
import type { SurveyedServer } from './survey.ts';

const host = (text: string) => hostOf(text) ?? assert.fail(text);
const BARE: SurveyedServer = {
  user: 'ada',
  machine: 'Linux aarch64',
  privilege: 'sudo',
  hasSystemd: true,
  hasApt: true,
  hostName: 'web1',
  hasAgent: false,
  hasOwnFleet: false,
  missing: ['git'],
  installed: null,
};
const installed = { version: '0.10.0', build: 'a', prefix: '/opt', isWritable: false };

function setup(change: Partial<SurveyedServer>, url = 'ssh://ada@server') {
  const plan = planServerSetup(host(url), { ...BARE, ...change }, false);
  return plan.ok ? plan.value : assert.fail(plan.refusal.reason);
}

test('a bare server gets packages and the command, through sudo unless the login is root', () => {
  const plan = setup({});
  assert.deepEqual(
    [plan.host.url, plan.packages, plan.command, plan.sudoRule, plan.privilege],
    ['ssh+sudo://ada@server', ['git'], { prefix: '/usr/local', architecture: 'arm64' }, null, 'sudo'],
  );
  assert.equal(setup({ privilege: 'root' }, 'ssh+sudo://server').host.url, 'ssh://server');
  assert.equal(setup({ privilege: 'password' }).sudoRule, 'ada ALL=(root) NOPASSWD: /usr/local/bin/idunn bridge');
});

test('setup never replaces an installed command, and never takes root for a user’s own fleet', () => {
  assert.ok(isEmpty(setup({ installed, missing: [], privilege: 'bridge' })));
  const own = setup({ installed, hasOwnFleet: true, privilege: 'password' });
  assert.ok(isEmpty(own) && !own.host.sudo);
});

test('a copy in the user’s home is not the one that sudo runs', () => {
  const plan = setup({
    installed: { ...installed, prefix: '/home/ada/.local', isWritable: true },
    privilege: 'password',
  });
  assert.deepEqual([plan.command?.prefix, plan.sudoRule?.includes('/home')], ['/usr/local', false]);
});

test('a server that cannot take Idunn is refused before anything is asked', () => {
  for (const [change, code] of [
    [{ hasSystemd: false }, 'systemd-missing'],
    [{ hasApt: false }, 'server-install-failed'],
    [{ machine: 'Linux armv7l' }, 'server-install-failed'],
    [{ privilege: 'none' }, 'host-sudo-refused'],
  ] as const) {
    const plan = planServerSetup(host('ada@server'), { ...BARE, ...change }, false);
    assert.equal(plan.ok || plan.refusal.code, code);
  }
});

test('an upgrade installs another build where the command is, but no older version', () => {
  const to = (version: string, build: string) => {
    const plan = planServerUpgrade(host('ada@server'), { ...BARE, installed }, { version, build });
    return plan.ok ? (plan.value.command?.prefix ?? 'kept') : plan.refusal.code;
  };
  assert.deepEqual([to('0.10.0', 'a'), to('0.10.0', 'b'), to('0.9.0', 'b')], ['kept', '/opt', 'host-version-mismatch']);
});
