import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DockerFacts, planDocker } from './docker.ts';

function offered(id: string, version: string, more: Partial<DockerFacts> = {}): string {
  const osRelease = `ID_LIKE=other\nID=${id}\nVERSION_ID="${version}"\n`;
  const offer = planDocker({ osRelease, missing: ['Docker', 'Compose', 'buildx'], provider: null, ...more });
  return offer.kind === 'install' ? offer.change.what : offer.kind === 'by-hand' ? offer.advice : offer.kind;
}

test('each distribution gets its own packages, and one without a recent Compose gets advice', () => {
  assert.equal(
    offered('debian', '13'),
    'install docker.io, docker-cli, apparmor, nftables, docker-compose, docker-buildx',
  );
  assert.equal(offered('ubuntu', '22.04'), 'install docker.io, apparmor, nftables, docker-compose-v2, docker-buildx');
  assert.equal(offered('fedora', '43'), 'install moby-engine, docker-cli, nftables, docker-compose, docker-buildx');
  assert.match(offered('debian', '12'), /too old.*docs\.docker\.com\/engine\/install\/debian/);
  assert.match(offered('arch', ''), /^Install them as/);
  assert.equal(offered('arch', '', { missing: [] }), 'complete');
});

test('no package replaces a Docker from elsewhere', () => {
  assert.equal(
    offered('debian', '12', { provider: 'docker-ce', missing: ['Compose'] }),
    'install docker-compose-plugin',
  );
  assert.match(offered('ubuntu', '24.04', { provider: 'podman' }), /podman-docker/);
  assert.match(offered('ubuntu', '24.04', { provider: 'snap' }), /snap/);
});
