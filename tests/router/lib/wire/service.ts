import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { type Message, Reader } from './message.ts';

/** A service that says what it is told to, and keeps what it hears, on however many connections. */
export class Service {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #heard: { readonly message: Message; readonly reader: Reader; readonly socket: Socket }[] = [];

  private constructor(server: Server) {
    this.#server = server;
    server.on('connection', (socket: Socket) => this.#accept(socket));
  }

  static async listen(): Promise<Service> {
    const server = createServer({ allowHalfOpen: true, noDelay: true });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new Service(server);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Since the conversation began, in the order in which they came. */
  get requests(): readonly Message[] {
    return this.#heard.map(({ message }) => message);
  }

  get tunnelled(): string {
    return this.#heard.at(-1)?.reader.tunnelled ?? '';
  }

  /** A new conversation; connections that stand may carry it. */
  begin(): void {
    this.#heard = [];
  }

  /** Where the request came, counted from one. */
  socketOf(request: number): Socket | undefined {
    return this.#heard[request - 1]?.socket;
  }

  tunnel(request: number): void {
    this.#heard[request - 1]?.reader.tunnel();
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #accept(socket: Socket): void {
    const reader = new Reader(null);
    this.#sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('data', (chunk: Buffer) => {
      const known = reader.messages.length;
      reader.hear(chunk.toString('latin1'));
      for (const message of reader.messages.slice(known)) this.#heard.push({ message, reader, socket });
    });
  }
}
