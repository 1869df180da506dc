import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { closeSync, constants, existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { type SpawnCalls, spawnCalls } from './calls.ts';
import { listenForExits, SpawnedChild } from './child.ts';

const SETPRIV = '/usr/bin/setpriv';
const OPTIONS: ReadonlySet<string> = new Set(['cwd', 'env', 'stdio', 'detached', 'uid', 'gid', 'windowsHide']);

const [AF_UNIX, SOCK_STREAM, SOCK_CLOEXEC] = [1, 1, 0x8_0000];
const FIONBIO = 0x5421n;
const [SETSIGDEF, SETSIGMASK, SETSID] = [0x04, 0x08, 0x80];
const POINTER_BYTES = 8;
/** Buffers for `posix_spawnattr_t` and `posix_spawn_file_actions_t`, larger than glibc and musl need. */
const [attributes, actions] = [Buffer.alloc(1_024), Buffer.alloc(1_024)];
const ALL_SIGNALS = Buffer.alloc(128, 0xff);

/**
 * Works like Node's `spawn`, but uses `posix_spawn`. Node forks, which copies the parent's page tables and causes a
 * page fault for each page written afterwards. That cost grows with the fleet. If `posix_spawn` cannot start the
 * program, the call falls back to Node, so callers see Node's errors. The exception is a call with `uid`: a program
 * that may not be started then exits with 126 or 127.
 */
export const spawnWithoutFork = ((program: string, args: readonly string[], options: SpawnOptions): ChildProcess => {
  const calls = spawnCalls();
  const argv = [...setprivPrefix(options), program, ...args];
  const child = calls !== null && isSupported(program, argv, options) ? start(calls, argv, options) : null;
  return (child as ChildProcess | null) ?? spawn(program, args, options);
}) as typeof spawn;

const setprivPrefix = ({ uid, gid }: SpawnOptions): string[] =>
  uid === undefined ? [] : [SETPRIV, `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--'];

function isSupported(program: string, argv: readonly string[], options: SpawnOptions): boolean {
  const { cwd, env, stdio, uid, gid } = options;
  if (typeof cwd !== 'string' || env === undefined || !Array.isArray(stdio) || stdio.length < 3) return false;
  // Under `setpriv`, a missing program would give an exit code instead of ENOENT, so that case is left to Node.
  const canSwitchUser = (): boolean => process.geteuid?.() === 0 && existsSync(SETPRIV) && existsSync(program);
  return (
    program.includes('/') &&
    Object.keys(options).every((name) => OPTIONS.has(name)) &&
    ((uid ?? gid) === undefined || (uid !== undefined && gid !== undefined && canSwitchUser())) &&
    stdio.every((one) => one === 'pipe' || one === 'ignore' || typeof one === 'number') &&
    ![cwd, ...argv, ...Object.entries(env).flat()].some((text) => text === undefined || text.includes('\0'))
  );
}

/** Starts the program with `posix_spawn`. Returns `null` after any failure, so that the caller falls back to Node. */
function start(calls: SpawnCalls, argv: readonly string[], { cwd, env = {}, stdio, detached }: SpawnOptions) {
  const streams = stdio as readonly ('pipe' | 'ignore' | number)[];
  const pairs = streams.map((one) => (one === 'pipe' ? socketPair(calls) : null));
  const sources = streams.map((one, at) => (one === 'pipe' ? (pairs[at]?.theirs ?? -1) : one));
  const pid = new Int32Array(1);

  listenForExits(calls);
  calls.posix_spawn_file_actions_init(actions);
  const isStarted =
    // A source descriptor must lie above the child's descriptors, or it could be overwritten before it is copied.
    sources.every((one, at) => (one === 'ignore' || one >= sources.length) && inherit(calls, one, at) === 0) &&
    calls.posix_spawn_file_actions_addchdir_np(actions, String(cwd)) === 0 &&
    calls.posix_spawnattr_init(attributes) === 0 &&
    calls.posix_spawnattr_setsigdefault(attributes, ALL_SIGNALS) === 0 &&
    calls.posix_spawnattr_setflags(attributes, SETSIGDEF | SETSIGMASK | (detached ? SETSID : 0)) === 0 &&
    calls.posix_spawn(pid, argv[0] ?? '', actions, attributes, stringList(argv), stringList(variables(env))) === 0;
  calls.posix_spawn_file_actions_destroy(actions);

  for (const pair of pairs) if (pair !== null) closeSync(pair.theirs);
  if (isStarted) {
    const open = (fd: number, at: number): Socket => new Socket({ fd, readable: at > 0, writable: at === 0 || at > 2 });
    return new SpawnedChild(
      pid[0] ?? 0,
      argv,
      pairs.map((pair, at) => pair && open(pair.ours, at)),
    );
  }
  for (const pair of pairs) if (pair !== null) closeSync(pair.ours);
  return null;
}

function inherit(calls: SpawnCalls, source: number | 'ignore', childFd: number): number {
  const isStandard = childFd < 3;
  if (source === 'ignore') {
    const flags = childFd === 0 ? constants.O_RDONLY : constants.O_RDWR;
    return isStandard ? calls.posix_spawn_file_actions_addopen(actions, childFd, '/dev/null', flags, 0) : 0;
  }
  // Programs expect their standard streams to block.
  if (isStandard) calls.ioctl(source, FIONBIO, new Int32Array(1));
  return calls.posix_spawn_file_actions_adddup2(actions, source, childFd);
}

function socketPair(calls: SpawnCalls): { readonly ours: number; readonly theirs: number } | null {
  const ends = new Int32Array(2);
  if (calls.socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) !== 0) return null;
  const [ours = -1, theirs = -1] = ends;
  return { ours, theirs };
}

const variables = (env: NodeJS.ProcessEnv): string[] => Object.entries(env).map(([name, value]) => `${name}=${value}`);

/** A `char *[]` that ends in a null pointer. Its texts follow in the same buffer, so they live as long as it does. */
function stringList(texts: readonly string[]): Buffer {
  let offset = (texts.length + 1) * POINTER_BYTES;
  const list = Buffer.alloc(texts.reduce((bytes, text) => bytes + Buffer.byteLength(text) + 1, offset));
  const address = process.getBuiltinModule('node:ffi').getRawPointer(list);
  for (const [index, text] of texts.entries()) {
    list.writeBigUInt64LE(address + BigInt(offset), index * POINTER_BYTES);
    offset += list.write(text, offset) + 1;
  }
  return list;
}
