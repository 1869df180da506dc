import { lstatSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import type { AdoptedStore } from '@idunn/client';
import { isWithin } from '@idunn/kernel';
import type { Listen } from '../service.ts';

/** Returns `otherwise` if reading fails, because a process may exit at any moment or be hidden from this user. */
function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

const textOf = (pid: number, name: string): string => orElse(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'), '');

const everyProcess = (): readonly number[] => readdirSync('/proc').map(Number).filter(Number.isInteger);

/** The live processes of a control group and of its descendants. */
export const processesIn = (controlGroup: string): readonly number[] =>
  everyProcess().filter((pid) => {
    const groups = [...textOf(pid, 'cgroup').matchAll(/^\d+:(?:name=systemd)?:(.*)$/gm)];
    const isGone = /^State:\s+Z[^]*^Threads:\s+1$/m.test(textOf(pid, 'status'));
    return groups.some(([, path = '']) => isWithin(path, controlGroup)) && !isGone;
  });

export interface OpenFile {
  readonly descriptor: string;
  readonly path: string;
}

export const openFilesOf = (pid: number): readonly OpenFile[] =>
  orElse(() => readdirSync(`/proc/${pid}/fd`), []).map((number) => {
    const descriptor = `/proc/${pid}/fd/${number}`;
    return { descriptor, path: orElse(() => readlinkSync(descriptor), '') };
  });

/** An id that is the same for every path to one file. `null` if the file does not exist. */
export const identityOf = (path: string): string | null =>
  orElse(() => {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  }, null);

export interface Holder {
  readonly pid: number;
  /** A description of which process holds which file. */
  readonly says: string;
}

/**
 * The processes that have one of the databases open, or write to a store's file. A proxy that only reads an upload is
 * harmless.
 */
export function holdersOf(databases: readonly string[], stores: readonly AdoptedStore[]): readonly Holder[] {
  const identities = new Set(databases.flatMap((path) => identityOf(path) ?? []));
  const writes = (descriptor: string): boolean => orElse(() => (lstatSync(descriptor).mode & 0o200) !== 0, false);
  const names = new Set(databases.map((path) => path.slice(path.lastIndexOf('/'))));
  // Compare by identity, because a container sees different paths. Other files are not examined, because their mount
  // may hang.
  const holds = ({ descriptor, path }: OpenFile): boolean =>
    names.has(path.slice(path.lastIndexOf('/')))
      ? identities.has(identityOf(descriptor) ?? '')
      : stores.some(({ original }) => isWithin(path, original)) && writes(descriptor);
  return everyProcess().flatMap((pid) => {
    const file = openFilesOf(pid).find(holds);
    if (file === undefined) return [];
    return [{ pid, says: `${textOf(pid, 'comm').trim()} (process ${pid}) has ${file.path} open` }];
  });
}

/** The TCP addresses on which these processes listen. */
export function listensOf(pids: readonly number[]): readonly Listen[] {
  const sockets = new Set(pids.flatMap(openFilesOf).map(({ path }) => path));
  const rows = ['tcp', 'tcp6'].flatMap((table) => textOf(process.pid, `net/${table}`).split('\n'));
  return rows.flatMap((row) => {
    const [, local = '', , state, , , , , , inode] = row.trim().split(/\s+/);
    if (state !== '0A' || !sockets.has(`socket:[${inode}]`)) return [];
    const [address = '', port = ''] = local.split(':');
    return [{ host: hostOf(Buffer.from(address, 'hex').swap32()), port: Number.parseInt(port, 16) }];
  });
}

function hostOf(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replaceAll(/(.{4})(?!$)/g, '$1:');
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=.*\.)/, '');
}

/**
 * A fingerprint that changes with every write to one of the databases. The empty log left by opening a database does
 * not count.
 */
export const stampOf = (databases: readonly string[]): string =>
  databases
    .flatMap((path) => [path, `${path}-wal`])
    .map((file) => statSync(file, { throwIfNoEntry: false }))
    .map((status) => (status === undefined || status.size === 0 ? '-' : `${status.size}:${status.mtimeMs}`))
    .join(' ');

export const ownCommand = (): readonly string[] => [process.execPath, ...process.execArgv, ...process.argv.slice(1, 2)];

/** Ignores SIGHUP and output errors, so that a dropped connection does not stop the command between two steps. */
export function surviveHangUp(): void {
  process.on('SIGHUP', () => {});
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error').on('error', () => {});
}
