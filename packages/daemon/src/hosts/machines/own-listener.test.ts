import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newListener, urlsToTry } from './own-listener.ts';

const own = ['10.0.0.2', '169.254.3.4'];

test('a new listener takes every address, unless the operator names one of this machine', () => {
  const behindNat = { listen: '0.0.0.0:7443', url: 'wss://203.0.113.7:7443' };
  assert.deepEqual(newListener({ own, reachedAt: '203.0.113.7' }, 7443), behindNat);
  assert.deepEqual(newListener({ own, address: { host: '203.0.113.7' } }, 7443), behindNat);
  assert.equal(newListener({ own, address: { host: '10.0.0.2' } }, 7443)?.listen, '10.0.0.2:7443');
  assert.equal(newListener({ own, reachedAt: '127.0.0.1' }, 7443)?.url, 'wss://10.0.0.2:7443');
  assert.deepEqual(newListener({ own: ['2001:db8::1'] }, 9), { listen: '[::]:9', url: 'wss://[2001:db8::1]:9' });
  assert.equal(newListener({ own: [] }, 7443), null);
});

test('an agent tries other addresses only with Idunn’s own certificate, and each keeps the pin', () => {
  const settings = { listen: '0.0.0.0:7443', url: 'wss://web1:7443/?sha256=ab', cert_file: '/x/agent-listener.pem' };
  assert.deepEqual(urlsToTry(settings, { own, reachedAt: 'web1' }), [settings.url, 'wss://10.0.0.2:7443/?sha256=ab']);
  assert.deepEqual(urlsToTry({ ...settings, cert_file: '/etc/ssl/hub.pem' }, { own }), [settings.url]);
  assert.deepEqual(urlsToTry(settings, { own, address: { host: 'fd00::1', port: 9 } }), [
    'wss://[fd00::1]:9/?sha256=ab',
  ]);
});
