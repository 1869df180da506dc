import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LIMITS } from '../limits.ts';
import { refuse } from '../proxy/own-answer.ts';
import type { ClientSide } from '../proxy/sides.ts';
import { MemorySocket } from '../testing/memory-socket.ts';
import { ClientConnection } from './client-connection.ts';

const GET = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';

function connected(dispatch = (client: ClientSide): void => refuse(client, 'route-without-member')) {
  const socket = new MemorySocket();
  const faults: unknown[] = [];
  const host = {
    dispatch,
    isProxy: () => false,
    dateLine: () => '',
    faulted: (error: unknown) => void faults.push(error),
  };
  const connection = new ClientConnection(socket.socket, host);
  let nowMs = 0;
  const pass = (ms: number, each = (): void => undefined): void => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += LIMITS.sweepMs) {
      each();
      connection.sweep(nowMs);
    }
  };
  return { socket, faults, pass, answers: () => socket.written.split('HTTP/1.1 ').length - 1 };
}

test('an idle connection ends in time, and never one that each sweep merely finds between two requests', () => {
  const { socket, pass } = connected();
  pass(3 * LIMITS.clientIdleMs, () => socket.receive(GET));
  pass(LIMITS.clientIdleMs);
  assert.equal(socket.destroyed, false);
  pass(2_000);
  assert.equal(socket.destroyed, true);
});

test('a head that comes byte by byte gains no time, and its connection lingers only for a while', () => {
  const { socket, pass } = connected();
  pass(LIMITS.clientHeaderMs + 2_000, () => socket.receive('G'));
  assert.match(socket.written, /^HTTP\/1\.1 408 [^]*Connection: close/);
  assert.deepEqual([socket.writableEnded, socket.destroyed], [true, false]);
  pass(LIMITS.lingerMs + 2_000, () => socket.receive('G'));
  assert.equal(socket.destroyed, true);
});

test('a client that is slow to read the end of its answer is not idle', () => {
  const { socket, pass } = connected();
  socket.receive(GET);
  socket.writableLength = 1;
  pass(2 * LIMITS.clientIdleMs);
  assert.equal(socket.destroyed, false);
});

test('no request begins while its client does not read, and thousands that were sent ahead need no stack', () => {
  const { socket, answers, faults } = connected();
  socket.writableNeedDrain = true;
  socket.receive(GET.repeat(5_000));
  assert.deepEqual([answers(), socket.isPaused()], [0, true]);
  socket.writableNeedDrain = false;
  socket.emit('drain');
  assert.deepEqual([answers(), socket.isPaused(), faults], [5_000, false, []]);
});

test('a client that was not told to continue is not waited for', () => {
  const { socket } = connected();
  socket.receive(`POST / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n`);
  assert.match(socket.written, /Connection: close/);
  assert.equal(socket.writableEnded, true);
});

test('what will never be a head is refused at once', () => {
  for (const text of ['GET / HTTP/1.1\nHost: x\n\n', '\x16\x03\x01\x02']) {
    const { socket } = connected();
    socket.receive(text);
    assert.match(socket.written, /^HTTP\/1\.1 400 [^]*request-malformed/);
  }
});

test('a fault outside any exchange ends the connection and is told', () => {
  const { socket, faults } = connected(() => assert.fail('a fault of our own'));
  socket.receive(GET + GET);
  assert.deepEqual([faults.length, socket.destroyed], [1, true]);
});
