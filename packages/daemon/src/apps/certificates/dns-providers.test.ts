import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DNS_PROVIDERS, isOfferedLogin, whyNotForLego } from './dns-providers.ts';

test('the page may send exactly the credentials of an offered provider', () => {
  for (const { code, credentials } of DNS_PROVIDERS) {
    const values = Object.fromEntries(credentials.map(({ name }) => [name, 'x']));
    assert.deepEqual([isOfferedLogin(code, values), whyNotForLego(code, values)], [true, null], code);
    assert.ok(!isOfferedLogin(code, {}) && !isOfferedLogin(code, { ...values, OVH_ENDPOINT: 'x' }), code);
  }
  for (const code of ['exec', 'httpreq', undefined]) assert.ok(!isOfferedLogin(code, {}));
});

test('nobody may name a program, a file or a setting of lego itself', () => {
  assert.notEqual(whyNotForLego('exec', {}), null);
  for (const name of ['DO_AUTH_TOKEN_FILE', 'LEGO_DEPLOY_HOOK', 'LD_PRELOAD', 'PATH', 'GODEBUG', 'HTTPS_PROXY']) {
    assert.notEqual(whyNotForLego('digitalocean', { [name]: 'x' }), null, name);
  }
});
