import { openLibc } from '../ownership/libc.ts';

const CALLS = {
  ioctl: { arguments: ['int32', 'uint64', 'buffer'], return: 'int32' },
  posix_spawn: { arguments: ['buffer', 'string', 'buffer', 'buffer', 'buffer', 'buffer'], return: 'int32' },
  posix_spawn_file_actions_addchdir_np: { arguments: ['buffer', 'string'], return: 'int32' },
  posix_spawn_file_actions_adddup2: { arguments: ['buffer', 'int32', 'int32'], return: 'int32' },
  posix_spawn_file_actions_addopen: { arguments: ['buffer', 'int32', 'string', 'int32', 'uint32'], return: 'int32' },
  posix_spawn_file_actions_destroy: { arguments: ['buffer'], return: 'int32' },
  posix_spawn_file_actions_init: { arguments: ['buffer'], return: 'int32' },
  posix_spawnattr_init: { arguments: ['buffer'], return: 'int32' },
  posix_spawnattr_setflags: { arguments: ['buffer', 'int16'], return: 'int32' },
  posix_spawnattr_setsigdefault: { arguments: ['buffer', 'buffer'], return: 'int32' },
  socketpair: { arguments: ['int32', 'int32', 'int32', 'buffer'], return: 'int32' },
  waitid: { arguments: ['int32', 'uint32', 'buffer', 'int32'], return: 'int32' },
} as const;

/** The libc functions that start and collect a child. Each returns 0 if it succeeds. */
export type SpawnCalls = Record<
  keyof typeof CALLS,
  (...given: (number | bigint | string | Uint8Array | Int32Array)[]) => number
>;

let loaded: SpawnCalls | null | undefined;

/**
 * Loads the libc functions. Returns `null` if one is missing, or if this folder's constants and struct layouts do not
 * fit the platform. A worker thread also gets `null`: it receives no signals, so it would miss a child's exit.
 */
export function spawnCalls(): SpawnCalls | null {
  if (loaded !== undefined) return loaded;
  const { isMainThread } = process.getBuiltinModule('node:worker_threads');
  const isKnown = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);
  try {
    loaded = isKnown && isMainThread ? (openLibc(CALLS) as SpawnCalls | null) : null;
  } catch {
    loaded = null;
  }
  return loaded;
}
