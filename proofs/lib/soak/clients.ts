import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { ask, textOf, wire } from '@idunn/router/testing';
import { WebSocket } from 'ws';
import { askOn, sessionWith } from '../../../tests/router/lib/http2-client.ts';

export interface Ports {
  readonly plain: number;
  readonly tls: number;
  /** With TLS, to a service that speaks HTTP/2. */
  readonly h2c: number;
}

/** One connection from its beginning to its end. Answers how many exchanges it made; throws when one went wrong. */
type Visit = (ports: Ports, id: string) => Promise<number>;

const LARGE = 'l'.repeat(300_000);

/** Each service echoes the body, so an answer that went to another client is seen. */
async function keepAlive(socket: Socket, id: string, times: number): Promise<number> {
  let sent = 0;
  let received = '';
  const body = (): string => `<${id} ${sent}>`;
  const send = (): boolean =>
    socket.write(`POST / HTTP/1.1\r\nHost: x\r\nContent-Length: ${body().length}\r\n\r\n${body()}`);
  socket.setEncoding('latin1').on('data', (text: string) => {
    received += text;
    if (received.startsWith('HTTP/1.1 200 ') && !received.endsWith('>')) return;
    if (!received.endsWith(body()) || ++sent === times) return void socket.destroy();
    received = '';
    send();
  });
  send();
  await once(socket, 'close');
  assert.equal(sent, times, received);
  return times;
}

async function multiplexed(port: number, id: string): Promise<number> {
  const session = sessionWith(port);
  try {
    // Is never finished.
    const abandoned = session.request({ ':method': 'POST' }).on('error', () => undefined);
    abandoned.write(id);
    for (let round = 0; round < 25; round++) {
      const bodies = [`${id} ${round} a`, `${id} ${round} b`];
      await Promise.all(bodies.map(async (body) => assert.equal((await askOn(session, {}, body)).body, body)));
    }
    return 50;
  } finally {
    session.destroy();
  }
}

/** What clients do, and how many do it at once. */
export const VISITS: Readonly<Record<string, { readonly clients: number; readonly visit: Visit }>> = {
  keepAlive: { clients: 48, visit: ({ plain }, id) => keepAlive(connect(plain, '127.0.0.1'), id, 200) },
  tls: {
    clients: 4,
    visit: ({ tls }, id) => keepAlive(connectSecurely(tls, '127.0.0.1', { rejectUnauthorized: false }), id, 100),
  },
  http2: { clients: 1, visit: ({ tls }, id) => multiplexed(tls, id) },
  h2c: { clients: 1, visit: ({ h2c }, id) => multiplexed(h2c, id) },
  large: {
    clients: 1,
    async visit({ plain }, id) {
      const reply = await ask(plain, { method: 'POST', headers: { 'Transfer-Encoding': 'chunked' }, body: LARGE + id });
      assert.ok(reply.body === LARGE + id, `status ${reply.status}`);
      return 1;
    },
  },
  websocket: {
    clients: 1,
    async visit({ plain }, id) {
      const socket = new WebSocket(`ws://127.0.0.1:${plain}/`);
      let echoes = 0;
      socket.on('open', () => socket.send(id));
      socket.on('message', (data) => (textOf(data) === id && ++echoes < 20 ? socket.send(id) : socket.close()));
      await once(socket, 'close');
      assert.equal(echoes, 20);
      return echoes;
    },
  },
  broken: {
    clients: 1,
    async visit({ plain }) {
      const [leaving, malformed] = [await wire(plain), await wire(plain)];
      leaving.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nhalf');
      malformed.write('POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n');
      assert.match(await malformed.ended(), /^HTTP\/1\.1 400 /);
      leaving.socket.resetAndDestroy();
      return 2;
    },
  },
};
