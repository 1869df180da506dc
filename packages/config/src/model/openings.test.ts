import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openingsOf, publishedPortsIn } from './openings.ts';

test('the openings are the shared networks, the TCP ports, and the websites that have a port to themselves', () => {
  const grants = [
    'root',
    'shared-network:backend',
    'private-network:proxy',
    'port:0.0.0.0:25-26',
    'port:0.0.0.0:53/udp',
  ];
  const at = (port: number) => ({ listen: { host: '127.0.0.1', port }, names: [] });
  const websites = [at(8081), { ...at(443), names: ['api.example.org'] }, { ...at(8080), prefixes: ['/api'] }];
  assert.deepEqual(openingsOf({ grants, websites }).openings, ['network backend', 'port 25', 'port 26', 'port 8081']);
  assert.deepEqual(publishedPortsIn({ grants: ['port:[::1]:5432'], websites: [] }), [{ host: '::1', port: 5432 }]);
  assert.deepEqual(openingsOf({ grants: ['root'], websites: undefined }), {}, 'an ordinary node stays as it was');
});
