import { NO_BYTES } from '../../http/input.ts';
import { BackendConnection } from '../../http1/backend-connection.ts';
import { ClientConnection } from '../../http1/client-connection.ts';
import { refuse } from '../../proxy/own-answer.ts';
import type { BackendEvents, ClientEvents, ConnectionHost } from '../../proxy/sides.ts';
import { MemorySocket } from '../memory-socket.ts';

/** What the router's real connections pass on. */
export interface Passed {
  /** Each message that they took for whole. */
  readonly whole: string[];
  /** What had gone out of one that was malformed or broke off. */
  rest: string;
}

const nothing = (): void => undefined;
const faulted = (error: unknown): never => {
  throw error;
};
const OWNER = { freed: nothing, removed: nothing, faulted };
const DEAF: ClientEvents & BackendEvents = {
  requestBody: nothing,
  requestMalformed: nothing,
  clientDrained: nothing,
  clientHalfClosed: nothing,
  clientGone: nothing,
  informed: nothing,
  answered: nothing,
  answerBody: nothing,
  upgraded: nothing,
  backendDrained: nothing,
  backendFailed: nothing,
  faulted,
};

function clientOn(socket: MemorySocket, dispatch: ConnectionHost['dispatch']): ClientConnection {
  return new ClientConnection(socket.socket, { dispatch, isProxy: () => false, dateLine: () => '', faulted });
}

export function passRequests(pieces: readonly string[]): Passed {
  const passed: Passed = { whole: [], rest: '' };
  const socket = new MemorySocket();
  clientOn(socket, (client, head) => {
    const service = new MemorySocket();
    const backend = new BackendConnection(service.socket, OWNER);
    const requestBody = (piece: Buffer, trailers: string | null): void => {
      backend.write(piece, trailers);
      passed.rest = trailers === null ? service.written : '';
      if (trailers === null) return;
      passed.whole.push(service.written);
      refuse(client, 'route-without-member');
    };
    client.listen({ ...DEAF, requestBody, requestMalformed: () => refuse(client, 'request-malformed') });
    backend.send(head, DEAF);
    if (head.hasBody) client.resume();
    else requestBody(NO_BYTES, '');
  });
  for (const piece of pieces) socket.receive(piece);
  return passed;
}

/** The answers to one request, from a service that closes after them. */
export function passAnswers(pieces: readonly string[]): Passed {
  const whole: string[] = [];
  const [socket, service] = [new MemorySocket(), new MemorySocket()];
  const noteWhole = (): void => {
    whole.push(socket.written);
    socket.written = '';
  };
  clientOn(socket, (client, head) =>
    new BackendConnection(service.socket, OWNER).send(head, {
      ...DEAF,
      informed(answer) {
        client.inform(answer);
        noteWhole();
      },
      answered: (answer) => client.answer(answer),
      answerBody(piece, trailers) {
        client.write(piece, trailers);
        if (trailers !== null) noteWhole();
      },
    }),
  );
  socket.receive('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  for (const piece of pieces) service.receive(piece);
  service.emit('end');
  return { whole, rest: socket.written };
}
