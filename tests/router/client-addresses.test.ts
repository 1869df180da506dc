import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

/** Runs a program in a network that ends with it. */
const isolated = (...argv: readonly string[]) =>
  spawnSync('unshare', ['--net', ...argv], { encoding: 'utf8', timeout: 120_000 });
const skip = isolated('nft', 'add table ip t').status !== 0 && 'it needs nft and root';

const hostsOf = (peers: readonly string[]) => peers.map((peer) => peer.split(':')[0]);

test('a transparent website sees each client’s own address, whatever its headers claim', { skip }, () => {
  const [stranger, neighbour, container] = ['203.0.113.7', '192.168.1.77', '172.27.0.2'];
  const clients = [neighbour, stranger, stranger, '127.0.0.1', stranger];
  const program = join(import.meta.dirname, 'lib/client-addresses.ts');
  const { status, stdout, stderr } = isolated(process.execPath, '--conditions=source', program, ...clients);
  assert.equal(status, 0, stderr);
  const { http1, http2, proxied } = JSON.parse(stdout);
  // In this network, the router's own connections come from the container's address.
  for (const peers of [http1, http2]) assert.deepEqual(hostsOf(peers), clients.with(3, container));
  assert.equal(http2[1], http2[4], 'a client’s connection is used again');
  assert.deepEqual(new Set(hostsOf(proxied)), new Set([container]));
});
