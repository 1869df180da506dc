// A client on another machine: a network namespace at the other end of a virtual cable.
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import type { Reception } from './compare.ts';

const [SERVER, STRANGER] = ['203.0.113.1', '203.0.113.7'];
const NAME = 'stranger';
const BUSYBOX = join(DOCKER_TOOLS.engine, 'usr/bin/busybox');
const LIMIT_MS = 20_000;

/** Call it on the tests' Docker host, and again after each reboot. */
export function connectStranger(): void {
  const commands = [
    `netns add ${NAME}`,
    `link add ${NAME} type veth peer name eth0 netns ${NAME}`,
    `address add ${SERVER}/24 dev ${NAME}`,
    `link set ${NAME} up`,
    `-netns ${NAME} address add ${STRANGER}/24 dev eth0`,
    `-netns ${NAME} link set eth0 up`,
  ];
  for (const command of commands) execFileSync('ip', command.split(' '));
}

/** Connects to a port of this host, and returns all that it answers. */
function call(from: readonly string[], address: string, port: number, isHttp: boolean): Promise<string> {
  const [program, ...words] = [...from, BUSYBOX, 'nc', address, String(port)];
  return new Promise((resolve) => {
    const client = execFile(program, words, { timeout: LIMIT_MS }, (_error, output) => resolve(output));
    if (isHttp) client.stdin?.on('error', () => {}).write('GET / HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\r\n');
  });
}

export async function answersLocally(port: number, isHttp: boolean): Promise<boolean> {
  return (await call([], '127.0.0.1', port, isHttp)).includes(isHttp ? 'hello' : 'ESTABLISHED');
}

export async function receptionAt(port: number, isHttp: boolean): Promise<Reception> {
  const output = await call(['nsenter', `--net=/run/netns/${NAME}`], SERVER, port, isHttp);
  return output === '' ? 'closed' : output.includes(`${STRANGER}:`) ? 'sees the client' : 'answers';
}
