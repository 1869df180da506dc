// Finds the TCP ports on which the programs in a container's network listen.
import { open, readFile } from 'node:fs/promises';

const ESTABLISHED_STATE = '01';
const LISTEN_STATE = '0A';
/** Docker's resolver, 127.0.0.11, as the kernel writes it. */
const RESOLVER = '0B00007F';
const LOOPBACK = /^(?:(?:0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000)$/;

export interface ListeningPort {
  readonly port: number;
  readonly isLoopback: boolean;
}

/** One row of `/proc/net/tcp` or `tcp6`. `connection` ends the search: the kernel lists the listeners first. */
export function listenerIn(row: string): ListeningPort | 'other' | 'connection' {
  const [, local = '', , state] = row.trim().split(/\s+/);
  const [address = '', port] = local.split(':');
  if (port === undefined || address === RESOLVER) return 'other';
  return state === LISTEN_STATE
    ? { port: Number.parseInt(port, 16), isLoopback: LOOPBACK.test(address) }
    : 'connection';
}

/** The listening ports in a process's network. The list is empty if the process is gone. */
export async function listenersOf(pid: number): Promise<readonly ListeningPort[]> {
  const read = async (table: string): Promise<readonly ListeningPort[]> => {
    const listeners: ListeningPort[] = [];
    await using file = await open(`/proc/${pid}/net/${table}`);
    for await (const row of file.readLines({ autoClose: false })) {
      const listener = listenerIn(row);
      if (listener === 'connection') break;
      if (listener !== 'other') listeners.push(listener);
    }
    return listeners;
  };
  return (await Promise.all(['tcp', 'tcp6'].map((table) => read(table).catch(() => [])))).flat();
}

export const listensOutward = async (pid: number): Promise<boolean> =>
  (await listenersOf(pid)).some(({ isLoopback }) => !isLoopback);

/** Whether a client is connected to one of these ports in a process's network. */
export async function hasConnections(pid: number, ports: readonly number[]): Promise<boolean> {
  const tables = ['tcp', 'tcp6'].map((table) => readFile(`/proc/${pid}/net/${table}`, 'utf8').catch(() => ''));
  return (await Promise.all(tables))
    .join('')
    .split('\n')
    .some((row) => {
      const [, local = '', , state] = row.trim().split(/\s+/);
      return state === ESTABLISHED_STATE && ports.includes(Number.parseInt(local.split(':')[1] ?? '', 16));
    });
}
