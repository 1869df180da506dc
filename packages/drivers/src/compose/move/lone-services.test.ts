import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loneServices, withEncodedPasswords } from './lone-services.ts';

test('a server’s URL names the encoded password, and a variable of the operator keeps its value', () => {
  const server = { kind: 'redis', version: '8', variables: { REDIS_URL: 'url', REDIS_HOST: 'host' } } as const;
  const project = { dockerfile: 'Dockerfile', servers: [server] };
  const variables = withEncodedPasswords(project, { REDIS_PASSWORD: 'a@b', REDIS_HOST: 'other' });
  assert.equal(variables['REDIS_PASSWORD_IN_URL'], 'a%40b');
  const { app, redis } = Object(loneServices(project, Object.keys(variables)));
  assert.deepEqual(app.environment, { REDIS_URL: `redis://:\${REDIS_PASSWORD_IN_URL:?}@redis:6379/0` });
  assert.equal(redis.command.at(-1), `\${REDIS_PASSWORD:?}`);
});
