import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unfitMemberTroubles } from './unfit-members.ts';

const DOCKER = 'Docker with Compose';
const claimOf = (...interpreters: readonly string[]) =>
  ({
    service: 'shop',
    home: { member: 'web1', run: 'boot' },
    wanted: 'running',
    needs: { interpreters, users: [], memoryBytes: 0, warmCopies: 1, group: null },
  }) as const;
const member = (name: string, ...lacks: readonly string[]) =>
  ({ member: { name, wanted: 'active' }, beat: { offer: { lacks } } }) as const;

test('the home reports a project only if every other member lacks something', () => {
  const claims = [claimOf(DOCKER, 'arch:x64')];
  const unfit = [member('web1'), member('web2', DOCKER), member('web3', 'arch:x64', '/usr/bin/ruby')];
  assert.deepEqual(
    unfitMemberTroubles('web1', claims, unfit).map(({ detail }) => detail),
    ['No other machine could take shop over: web2 lacks Docker with Compose; web3 lacks arch:x64.'],
  );
  assert.deepEqual(unfitMemberTroubles('web1', claims, [...unfit, member('web4')]), []);
  assert.deepEqual(unfitMemberTroubles('web1', claims, [member('web1')]), []);
  assert.deepEqual(unfitMemberTroubles('web2', claims, unfit), []);
  assert.deepEqual(unfitMemberTroubles('web1', [claimOf('arch:x64')], [member('web3', 'arch:x64')]), []);
});
