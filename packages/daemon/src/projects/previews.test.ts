import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '@idunn/config';
import { previewVariables } from '../apps/previews/variables.ts';
import { envFileStandIn, isContainerUrl } from './previews.ts';

test('a secret URL reaches a preview only if its password is all that can be secret', () => {
  for (const url of ['postgresql://app:pw@db:5432/app?sslmode=disable&schema=public', 'redis://:pw@cache/0'])
    assert.ok(isContainerUrl(url), url);
  const others = [
    'postgres://app:pw@db.example/app',
    'postgres://db/app?password=pw',
    'redis://pw@cache',
    'http://web/pw',
  ];
  for (const url of [...others, 'postgres://app:p@w@db/app', 'pw']) assert.ok(!isContainerUrl(url), url);
});

test('the URL of a container gets the stand-in of the password that it encodes', () => {
  const standIn = (password: string): string => (password === 'a@b' ? 'same' : 'other');
  const surroundings = { tables: {}, links: [], hasContainers: true, overrides: {}, standIn };
  const found = previewVariables({ OWN: 'mysql://u:a%40b@db/x', FAR: 'mysql://u:p@db.example/x' }, surroundings);
  assert.deepEqual(found.environment, { OWN: 'mysql://u:same@db/x', FAR: '' });
});

test('an env file that is stored whole keeps its settings, and none of its secrets', () => {
  const untracked = { 'db.env': { secret: 'env' }, 'env/key.pem': { secret: 'key' } };
  const binding = { compose: { untracked } } as unknown as Binding;
  const text = '# pw\nPOSTGRES_USER=shop\nPOSTGRES_PASSWORD="pw"\nURL=postgres://shop:pw@db/shop\n';
  const standIn = (secret: string) => envFileStandIn(binding, secret, text, (value) => value.toUpperCase());
  assert.equal(standIn('env'), 'POSTGRES_USER=shop\nPOSTGRES_PASSWORD=PW\nURL=postgres://shop:PW@db/shop\n');
  assert.equal(standIn('key'), null);
});
