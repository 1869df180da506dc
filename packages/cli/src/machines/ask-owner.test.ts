import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from '../edge/environment.ts';
import { askAndGrant } from './ask-owner.ts';

const missing = {
  targets: ['shop'],
  powers: ['containers'],
  programs: ['/usr/bin/python3.13', '/opt/bin/ruby'],
  places: ['/srv/my shop'],
  grants: [],
  users: [{ name: 'idunn-shop', group: 'idunn-shop' }],
};
const machine = { name: 'web2', ssh: 'ssh://root@web2.invalid', command: 'node agent', publicKey: 'key', missing };

test('one question shows the address and all that changes, and a no grants nothing', async () => {
  let shown = '';
  const err = { terminal: true, write: (text: string): void => void (shown += text) };
  const answer = await askAndGrant({ err, ask: async () => 'n' } as unknown as Environment, machine, {});
  assert.match(answer.ok ? '' : answer.refusal.reason, /you stopped/);
  assert.match(shown, /web2\.invalid[^]*my shop[^]*idunn-shop[^]*Docker, python3, python3-venv, python3-pip\n$/);
});

test('the owner of an agent that was installed by hand gets one line to run there', async () => {
  const answer = await askAndGrant({} as Environment, { ...machine, ssh: null }, { yes: true });
  const line = /useradd .* idunn-shop; node agent --allow .*targets=shop.* 'places=\/srv\/my shop'$/;
  assert.match(answer.ok ? '' : answer.refusal.remedy, line);
});
