import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Evidence, seen, unknown } from '@idunn/kernel';
import { peerOf } from '@idunn/kernel/ownership';
import { loginOf } from '@idunn/release';
import { createRequesters } from './requester.ts';

/** The daemon's end of a connection over a Unix socket. */
async function accepted(t: TestContext): Promise<Socket> {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-peer-'));
  const server = createServer().listen(join(directory, 'socket'));
  await once(server, 'listening');
  const client = connect(join(directory, 'socket'));
  const [socket] = (await once(server, 'connection')) as [Socket];
  t.after(async () => {
    client.destroy();
    socket.destroy();
    server.close();
    await rm(directory, { recursive: true });
  });
  return socket;
}

test('the kernel proves which process and user is at the other end of the socket', async (t) => {
  const socket = await accepted(t);
  assert.deepEqual(peerOf(socket), { pid: process.pid, uid: process.geteuid?.() });
  const requester = createRequesters({ peerOf, loginOf, loginUidOf: async () => null });
  assert.equal(await requester(socket), `user:${userInfo().username}`);
  socket.destroy();
  assert.equal(peerOf(socket), null, 'of a closed connection nothing is said');
});

test('who logged in is named before whom sudo made of them; a uid without a name is still somebody', async (t) => {
  const socket = await accepted(t);
  const names = async (uid: number): Promise<Evidence<string>> =>
    uid === 1000 ? seen('ada') : unknown('the directory of accounts does not answer');
  const asker = (login: number | null, peer: { pid: number; uid: number } | null): Promise<string> =>
    createRequesters({ peerOf: () => peer, loginOf: names, loginUidOf: async () => login })(socket);
  assert.equal(await asker(1000, { pid: 7, uid: 0 }), 'login:ada');
  assert.equal(await asker(null, { pid: 7, uid: 1000 }), 'user:ada');
  assert.equal(await asker(1001, { pid: 7, uid: 0 }), 'login:1001');
  assert.equal(await asker(null, null), 'operator');
});
