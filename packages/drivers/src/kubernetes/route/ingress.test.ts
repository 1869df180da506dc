import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeKinds } from '../objects.ts';
import { ingressOf } from './ingress.ts';
import type { ServiceOrder } from './service.ts';

test('an issuer of the cluster does not replace a certificate that the user gave the Ingress', () => {
  const order = { contract: { name: 'web', names: ['web.test'], tls: null } } as unknown as ServiceOrder;
  const settings = { ingressAnnotations: { 'cert-manager.io/cluster-issuer': 'acme' } };
  const writesTls = (secretName: string): boolean => {
    const before = { metadata: {}, spec: { tls: [{ secretName }] } } as unknown as KubeKinds['ingresses'];
    return JSON.stringify(ingressOf(order, settings, before)).includes('"tls"');
  };
  assert.deepEqual(['wildcard', 'web-tls'].map(writesTls), [false, true]);
});
