import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type GroupRole, personRequest } from '@idunn/schemas';
import { accessOf, areGroupsElsewhere, claimsOfAccessToken, groupsIn, nameIn } from './claims.ts';

test('groups are read as each provider sends them', () => {
  assert.deepEqual(groupsIn({ groups: ['/ops', 7] }, 'groups'), ['/ops']);
  assert.deepEqual(groupsIn({ realm_access: { roles: ['ops'] } }, 'realm_access.roles'), ['ops']);
  assert.deepEqual(groupsIn({ 'https://example.org/groups': ['ops'] }, 'https://example.org/groups'), ['ops']);
  assert.deepEqual(groupsIn({ hd: 'example.org' }, 'hd'), ['example.org']);
  assert.deepEqual(groupsIn({ groups: [] }, 'groups'), []);
  for (const claim of ['groups', 'constructor.name', 'sub.length']) assert.equal(groupsIn({ sub: 'x' }, claim), null);
  assert.ok(areGroupsElsewhere({ _claim_names: { groups: 'src1' } }, 'groups'));
  assert.ok(areGroupsElsewhere({ hasgroups: true }, 'groups'));
  assert.ok(!areGroupsElsewhere({ _claim_names: { groups: 'src1' }, hasgroups: true }, 'roles'));
});

test('an unverified e-mail address gives neither a role nor a name', () => {
  const email = 'ada@example.org';
  for (const verified of [false, undefined, 'false']) {
    const claims = { email, email_verified: verified, name: 'Eve' };
    assert.deepEqual([groupsIn(claims, 'email'), nameIn(claims)], [null, 'Eve']);
  }
  const claims = { email, email_verified: true, name: 'Ada' };
  assert.deepEqual([groupsIn(claims, 'email'), nameIn(claims)], [[email], email]);
});

test('every name can be typed in a command', () => {
  const names = { '--help': 'help', 'Lind, Bø\r\n': 'Lind Bø', 'bo/page:ada': 'bo page ada', 李雷: '李雷' };
  for (const [sent, name] of Object.entries({ ...names, ['𠮷'.repeat(99)]: '𠮷'.repeat(58) })) {
    assert.equal(nameIn({ preferred_username: sent }), name);
    assert.equal(personRequest.parse({ name: `${name} 1000` }).name, `${name} 1000`);
  }
  assert.equal(nameIn({ preferred_username: '🙂', name: 7 }), null);
});

test('the highest role wins, with the services of each group that has it', () => {
  const roles: GroupRole[] = [
    { group: 'all', role: 'viewer', services: null },
    { group: 'support', role: 'viewer', services: ['shop'] },
    { group: 'shop', role: 'developer', services: ['shop'] },
    { group: 'blog', role: 'developer', services: ['blog'] },
    { group: 'ops', role: 'admin', services: null },
  ];
  assert.deepEqual(accessOf(roles, ['all', 'shop', 'blog']), { role: 'developer', services: ['blog', 'shop'] });
  assert.deepEqual(accessOf(roles, ['support', 'all']), { role: 'viewer', services: null });
  assert.deepEqual(accessOf(roles, ['shop', '/ops']), { role: 'admin', services: null });
  assert.equal(accessOf(roles, ['/other/ops', 'OPS', 'ops ']), null);
});

test('an access token gives roles only to its own person at its own client', () => {
  const login = { issuer: 'https://id.example.org', clientId: 'idunn', subject: 'ada' };
  const own = { iss: login.issuer, azp: 'idunn', sub: 'ada', realm_access: { roles: ['ops'] } };
  const rolesIn = (token: string) => groupsIn(claimsOfAccessToken(token, login), 'realm_access.roles');
  const tokenOf = (claims: object): string => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;
  assert.deepEqual(rolesIn(tokenOf(own)), ['ops']);
  for (const claim of ['iss', 'azp', 'sub']) assert.equal(rolesIn(tokenOf({ ...own, [claim]: 'other' })), null);
  assert.equal(rolesIn('opaque'), null);
});
