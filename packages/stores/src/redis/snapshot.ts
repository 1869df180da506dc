// A consistent snapshot of a running Redis or Valkey, taken as `redis-cli --rdb` takes it: by the command SYNC.
import { once } from 'node:events';
import { mkdir, open } from 'node:fs/promises';
import { connect, type NetConnectOpts } from 'node:net';
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { ok, SERVER_PASSWORD, SERVER_SNAPSHOT } from '@idunn/kernel';
import { readSecret, type SecretSources } from '@idunn/system';
import type { StorePort } from '../store/port.ts';

/** The server sends a newline every second while it writes the snapshot. */
const SILENCE_LIMIT_MS = 60_000;
const HEAD_LIMIT_BYTES = 4_096;

export function redisSnapshot(
  address: { readonly host: string; readonly port: number },
  secrets: SecretSources,
): Pick<StorePort, 'snapshot'> {
  return {
    async snapshot({ state, launch, copy }, { signal }) {
      const grant = launch.secrets.find(({ name }) => name === SERVER_PASSWORD);
      if (grant === undefined) throw new TypeError('a server has a password');
      const password = await readSecret(grant, secrets);
      if (!password.ok) return password;
      await saveSnapshot({ ...address, signal }, password.value.toString().trim(), state, copy);
      return ok({});
    },
  };
}

/** Writes the snapshot into a copy of the server's state, where its start script looks for one. */
export async function saveSnapshot(
  address: NetConnectOpts,
  password: string,
  state: StateContract,
  copy: string,
): Promise<void> {
  const directory = join(copy, state.stores[0]?.path ?? '');
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await using file = await open(join(directory, SERVER_SNAPSHOT), 'wx', 0o600);
  const socket = connect({ ...address, timeout: SILENCE_LIMIT_MS });
  socket.on('timeout', () => socket.destroy(new Error('the server stopped answering')));
  socket.write(command('AUTH', 'default', password));
  // The server refuses SYNC while it still owes an answer.
  await once(socket, 'readable');
  socket.write(command('SYNC'));
  // However the loop ends, it closes the socket.
  for await (const chunk of payloadOf(socket)) await file.appendFile(chunk);
}

export const command = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;

/** The bytes after the line `$LENGTH`. Further writes follow them for ever, and are left unread. */
export async function* payloadOf(answer: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let head = '';
  let leftBytes: number | null = null;
  for await (let chunk of answer) {
    if (leftBytes === null) {
      head = (head + chunk.toString('latin1')).replace(/^(?:\n|\+OK\r\n)+/, '');
      const [line, length] = /^(?:\$(\d+)|.*)\r\n/.exec(head) ?? [];
      if (line === undefined && head.length < HEAD_LIMIT_BYTES) continue;
      if (line === undefined || length === undefined)
        throw new Error(`the server answered ${line?.trim() ?? 'no line'}`);
      chunk = Buffer.from(head.slice(line.length), 'latin1');
      leftBytes = Number(length);
    }
    yield chunk.subarray(0, leftBytes);
    leftBytes -= chunk.length;
    if (leftBytes <= 0) return;
  }
  throw new Error('the server closed the connection before the end of its snapshot');
}
