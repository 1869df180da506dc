// Finds the Redis and Valkey servers among a container's processes.
import { constants } from 'node:fs';
import { access, readlink, stat, statfs } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { SERVERS } from '@idunn/kernel';
import { hasFileSystem } from '@idunn/kernel/trees';
import { kernelFile } from '@idunn/system';

export interface RedisProcess {
  readonly pid: number;
  /** The client's program, and its options that lead to this server. */
  readonly client: readonly string[];
}

export function redisProcesses(pids: readonly number[]): readonly RedisProcess[] {
  return pids.flatMap((pid) => {
    const product = /^(redis|valkey)-server$/.exec(kernelFile(`/proc/${pid}/comm`).trim())?.[1];
    const address = product === undefined ? null : addressIn(kernelFile(`/proc/${pid}/cmdline`));
    return address === null ? [] : [{ pid, client: [`${product}-cli`, ...address] }];
  });
}

/**
 * Reads the client's options from a process title such as `redis-server *:6379`. With `set-proc-title no`, the title is
 * the command. Returns `null` for a sentinel, and for a child that writes a file.
 */
export function addressIn(cmdline: string): readonly string[] | null {
  const words = cmdline.replaceAll('\0', ' ');
  if (!/^\S*-server /.test(words) || /\[sentinel\]|--sentinel/.test(words)) return null;
  const socket = /^\S+ unixsocket:(\S+)/.exec(words)?.[1];
  if (socket !== undefined) return ['-s', socket];
  const [, host = '*', port = /--port (\d+)/.exec(words)?.[1]] = /^\S+ -?(\S+):(\d+)(?: |$)/.exec(words) ?? [];
  const loopback = { '*': '127.0.0.1', '0.0.0.0': '127.0.0.1', '::*': '::1', '::': '::1' }[host];
  return ['-h', loopback ?? host, '-p', port ?? String(SERVERS.redis.port)];
}

export interface RedisDirectory {
  /** Its path in the container. */
  readonly path: string;
  /** `layer` is the container's own file system. `unused` is a tmpfs or a read-only mount. */
  readonly kind: 'mount' | 'layer' | 'unused';
  /** True if the directory's owner and mode keep the server from writing there. */
  readonly isClosed: boolean;
  readonly freeBytes: number;
}

/** Looks at the directory in which a server saves, which is its working directory. `data` is the project's data. */
export async function directoryOfServer(pid: number, data: string): Promise<RedisDirectory> {
  const cwd = `/proc/${pid}/cwd`;
  const [path, top, own, root, ofData, disk, isWritable] = await Promise.all([
    readlink(cwd),
    readlink(`/proc/${pid}/root`),
    stat(cwd),
    stat(`/proc/${pid}/root`),
    stat(data),
    statfs(cwd),
    access(cwd, constants.W_OK).then(
      () => true,
      () => false,
    ),
  ]);
  const elsewhere = own.dev === root.dev ? 'layer' : hasFileSystem(disk, ['tmpfs']) ? 'unused' : 'mount';
  const kind = own.dev === ofData.dev ? 'mount' : elsewhere;
  const uid = Number(/^Uid:\s+(\d+)/m.exec(kernelFile(`/proc/${pid}/status`))?.[1]);
  return {
    path: join('/', relative(top, path)),
    kind: isWritable ? kind : 'unused',
    isClosed: uid !== 0 && uid !== own.uid && (own.mode & (constants.S_IWGRP | constants.S_IWOTH)) === 0,
    freeBytes: disk.bavail * disk.bsize,
  };
}
