import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Draw } from '@idunn/router/testing';
import type { Conversation } from './conversation.ts';

/** What stands where it should not, in heads of either side. */
const STRAY = [
  '\r\n',
  '\n',
  '\0',
  '\x01',
  ':',
  'HTTP/1.1 100 Continue\r\n\r\n',
  'HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n',
  'HTTP/1.1 103 Early Hints\r\nLink: \r\nLink: a\x01b\r\n\r\n',
  'GET / HTTP/1.1\r\nHost: x\r\n\r\n',
  'CONNECT x:1 HTTP/1.1\r\nHost: x:1\r\n\r\n',
  'Content-Length: 5\r\n',
  'Transfer-Encoding: chunked\r\n',
  'Connection: Upgrade\r\nUpgrade: websocket\r\n',
  'Expect: 100-continue\r\n',
  'Expect: x\r\n',
];

/** Both sides of conversations, with strays in what they say, and ends and resets at any time. */
export class Broken {
  readonly #draw: Draw;
  readonly #server = createServer({ allowHalfOpen: true }, (socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  #answers: string[] = [];

  constructor(seed: number) {
    this.#draw = new Draw(seed);
  }

  async listen(): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return (this.#server.address() as AddressInfo).port;
  }

  /** `turn` resolves when what was sent has been read on the way. */
  async talk({ steps }: Conversation, port: number, turn: () => Promise<void>): Promise<void> {
    const said = (by: 'client' | 'service') =>
      steps.flatMap(([who, says]) => (who === by && says !== null ? [this.#spoil(says)] : []));
    this.#answers = said('service');
    const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    client.on('error', () => undefined).resume();
    for (const piece of said('client')) {
      client.write(piece, 'latin1');
      if (this.#draw.chance(50)) await turn();
      if (this.#draw.chance(10)) this.#leave(client);
      if (!client.writable) break;
    }
    await turn();
    await turn();
    client.destroy();
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket));
    socket.on('data', () => {
      const answer = this.#answers.shift();
      if (answer !== undefined) socket.write(answer, 'latin1');
      if (answer === undefined || this.#draw.chance(10)) this.#leave(socket);
    });
    socket.on('end', () => socket.end());
  }

  #leave(socket: Socket): void {
    // Node never lets go of a connection that is reset while it ends.
    if (this.#draw.chance(50) && !socket.writableEnded) socket.resetAndDestroy();
    else socket.end();
  }

  #spoil(text: string): string {
    if (this.#draw.chance(50)) return text;
    const lines = [...text.matchAll(/\r\n/g)].map(({ index }) => index + 2);
    const at = lines[this.#draw.below(lines.length)] ?? this.#draw.below(text.length);
    const from = this.#draw.chance(70) ? at : this.#draw.below(text.length);
    return `${text.slice(0, from)}${this.#draw.one(STRAY)}${text.slice(from)}`;
  }
}
