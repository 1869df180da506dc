import assert from 'node:assert/strict';
import { test } from 'node:test';
import { binding, confinedForPreview, examplePlan } from '@idunn/config/testing';
import { publicLookup } from '../adapters/public-addresses.ts';
import { buildDigest } from '../seal/seal.ts';

const common = { allowedPrograms: {}, environment: {}, lockfile: null };

test('only the variables of package tools name a mirror', () => {
  const environment = {
    GOPROXY: 'https://a.test,http://b.test:3000|direct',
    npm_config_registry: 'http://c.test/npm/',
    SEARCH_INDEX_URL: 'http://localhost:9200',
    HTTPS_PROXY: 'http://localhost:3128',
  };
  const grant = confinedForPreview({ kind: 'host-native', ...common, environment }, binding().binding);
  assert.ok(grant.kind === 'bubblewrap');
  const mirrors = grant.network?.preview?.mirrors.map(({ host, port }) => `${host}:${port}`);
  assert.deepEqual(mirrors, ['a.test:443', 'b.test:3000', 'c.test:80']);
});

test('a preview gets no more network than its runner had', () => {
  const limits = { memoryBytes: null, processes: null, cpuMillis: null };
  const closed = { kind: 'container', image: 'a', ...common, mounts: [], limits, network: null } as const;
  assert.deepEqual(confinedForPreview(closed, binding().binding), closed);
  const network = { name: 'a', hosts: [{ host: 'a.test', port: 443 }], connections: 1, maxBytes: 1 };
  assert.deepEqual(confinedForPreview({ ...closed, network }, binding().binding), {
    ...closed,
    network: { ...network, preview: { isOpen: false, mirrors: [] } },
  });
});

test('no other service has the digest of a preview’s build, so no authorization can name it for one', () => {
  const plan = examplePlan();
  const digests = ['a', 'b'].map((target) => buildDigest({ ...plan, target, previewOf: plan.target }, []));
  assert.equal(new Set([...digests, buildDigest(plan, [])]).size, 3);
  assert.equal(buildDigest({ ...plan, target: 'a' }, []), buildDigest(plan, []));
});

test('a preview’s input comes only from a public address of another machine', async () => {
  const lookUp = (url: string, address: string) =>
    publicLookup(new URL(url), { resolve: async () => [{ address, family: 4 }], ownAddresses: () => ['198.51.100.1'] });
  await assert.doesNotReject(lookUp('https://a.test/', '198.51.100.7'));
  await assert.rejects(lookUp('https://a.test:8443/', '198.51.100.7'), /only from public hosts/);
  for (const address of ['198.51.100.1', '127.0.0.1', '10.0.0.1']) {
    await assert.rejects(lookUp('https://a.test/', address), /only from public hosts/);
  }
});
