// Lets the tests run on Docker Hub's own images. The Docker host has no way out, so they come through a Unix socket.
import { once } from 'node:events';
import { type IncomingMessage, request, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';

/** The socket of a pull-through cache of Docker Hub. Without it, every image is a stand-in. */
const HUB_SOCKET = process.env['IDUNN_TEST_HUB'];

/** `node` stays a stand-in, because the tests' apps need the client `pg` in it. */
export const isOfficial = (name: string): boolean => HUB_SOCKET !== undefined && name !== 'node';

export async function forwardToHub({ method, url, headers }: IncomingMessage, response: ServerResponse): Promise<void> {
  const forwarded = request({ socketPath: HUB_SOCKET, method, path: url, headers, agent: false }).end();
  const [answer] = (await once(forwarded, 'response')) as [IncomingMessage];
  await pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers));
}
