import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectSurvey } from '@idunn/schemas';
import { pageWebsites, withAddresses } from './page-websites.ts';

function proposed(hosts: Record<string, string>, wanted: string) {
  const services = Object.entries(hosts).map(([name, host], at) => ({
    name,
    image: null,
    isOneOff: false,
    dependsOn: [],
    ports: [{ port: 80, published: 8080 + at, protocol: 'tcp', host }],
  }));
  const websites = pageWebsites({ services } as unknown as ProjectSurvey, wanted);
  assert.ok(websites.ok);
  return websites.value;
}

test('a website that the file publishes on loopback is proposed there, until the user opens it', () => {
  assert.equal(proposed({ web: '0.0.0.0' }, 'web:80')[0]?.listen, undefined);
  const local = proposed({ web: '127.0.0.1' }, 'web:80');
  assert.equal(withAddresses(local)[0]?.listen?.host, '127.0.0.1');
  assert.equal(withAddresses(local, { opensPorts: true })[0]?.listen?.host, '0.0.0.0');
});

test('opening the first website leaves a further one local, if the file has it so', () => {
  const both = [...proposed({ web: '0.0.0.0' }, 'web:80'), ...proposed({ admin: '127.0.0.1' }, 'admin:80')];
  const hosts = withAddresses(both, { opensPorts: true }).map(({ listen }) => listen?.host);
  assert.deepEqual(hosts, ['0.0.0.0', '127.0.0.1']);
});
