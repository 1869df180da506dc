import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { certificates } from './https-origin.ts';

type Scope = { after(work: () => Promise<void>): void };

const SSHD = '/usr/sbin/sshd';
export const NO_SSHD = existsSync(SSHD) ? false : 'openssh-server is not installed';

/** Both halves of a key that `ssh-keygen` makes; the public one is `TYPE KEY`. */
export async function keyPair(file: string, ...words: string[]): Promise<{ secret: string; half: string }> {
  await promisify(execFile)('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file, ...words]);
  return { secret: await readFile(file, 'utf8'), half: (await readFile(`${file}.pub`, 'utf8')).trim() };
}

/** An sshd on loopback that gives the test's own user nothing but Git. `url` is followed by an absolute path. */
export async function sshServer(scope: Scope, directory: string) {
  await mkdir(directory, { recursive: true });
  // Root's sshd does not start without it.
  if (userInfo().uid === 0) await mkdir('/run/sshd', { recursive: true });
  const { half: hostKey } = await keyPair(join(directory, 'host'));
  const authorized = join(directory, 'authorized_keys');
  const options = [
    `HostKey=${join(directory, 'host')}`,
    `AuthorizedKeysFile=${authorized}`,
    'AuthenticationMethods=publickey',
    'StrictModes=no',
    'DisableForwarding=yes',
    'ForceCommand=git-shell -c "$SSH_ORIGINAL_COMMAND"',
  ].flatMap((option) => ['-o', option]);
  const sessions: Promise<unknown>[] = [];
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    const sshd = spawn(SSHD, ['-i', '-q', '-f', '/dev/null', ...options], { stdio: [socket, socket, 'ignore'] });
    sessions.push(once(sshd, 'exit'));
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => {
    server.close();
    await Promise.all(sessions);
  });
  return {
    url: `ssh://${userInfo().username}@127.0.0.1:${(server.address() as AddressInfo).port}`,
    hostKey,
    authorize: (...halves: string[]) => writeFile(authorized, halves.map((half) => `${half}\n`).join('')),
  };
}

/** Git's own https backend over the repositories below `root`. `gate` is asked first, and is true if it answered. */
export async function smartServer(
  scope: Scope,
  root: string,
  gate: (request: IncomingMessage, response: ServerResponse) => boolean,
  version: 0 | 2 = 0,
): Promise<string> {
  const tls = { cert: readFileSync(certificates), key: readFileSync(certificates.replace('.cert.', '.key.')) };
  const server = createHttpsServer(tls, (request, response) => {
    if (!gate(request, response)) void backend(root, request, response, version);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => {
    server.closeAllConnections();
    await once(server.close(), 'close');
  });
  return `https://localhost:${(server.address() as AddressInfo).port}`;
}

async function backend(
  root: string,
  request: IncomingMessage,
  response: ServerResponse,
  version: number,
): Promise<void> {
  const [path, query = ''] = (request.url ?? '').split('?');
  const env = {
    GIT_PROJECT_ROOT: root,
    GIT_HTTP_EXPORT_ALL: '1',
    ...(version === 2 && { GIT_PROTOCOL: 'version=2' }),
    PATH_INFO: path,
    QUERY_STRING: query,
    REQUEST_METHOD: request.method,
    CONTENT_TYPE: request.headers['content-type'],
    HTTP_CONTENT_ENCODING: request.headers['content-encoding'],
  };
  const child = spawn('/usr/bin/git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] });
  request.pipe(child.stdin.on('error', () => undefined));
  const answer = await buffer(child.stdout);
  const end = answer.indexOf('\r\n\r\n');
  const head = answer.subarray(0, end).toString();
  const type = /^Content-Type: (.*)$/m.exec(head)?.[1] ?? 'text/plain';
  response.writeHead(Number(/^Status: (\d+)/m.exec(head)?.[1] ?? 200), { 'content-type': type });
  response.end(answer.subarray(end + 4));
}
