import type * as Ffi from 'node:ffi';

const CALLS = {
  getsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'buffer'], return: 'int32' },
  getxattr: { arguments: ['string', 'string', 'buffer', 'uint64'], return: 'int64' },
  ioctl: { arguments: ['int32', 'uint64', 'buffer'], return: 'int32' },
  mkfifo: { arguments: ['string', 'uint32'], return: 'int32' },
  mount: { arguments: ['string', 'string', 'string', 'uint64', 'string'], return: 'int32' },
  pipe2: { arguments: ['buffer', 'int32'], return: 'int32' },
  ptsname_r: { arguments: ['int32', 'buffer', 'uint64'], return: 'int32' },
  renameat2: { arguments: ['int32', 'string', 'int32', 'string', 'uint32'], return: 'int32' },
  setxattr: { arguments: ['string', 'string', 'buffer', 'uint64', 'int32'], return: 'int32' },
  umount2: { arguments: ['string', 'int32'], return: 'int32' },
  socket: { arguments: ['int32', 'int32', 'int32'], return: 'int32' },
  unlockpt: { arguments: ['int32'], return: 'int32' },
} as const;

interface Libc {
  getsockopt(descriptor: number, level: number, name: number, value: Uint32Array, size: Uint32Array): number;
  getxattr(path: string, name: string, value: Buffer, size: bigint): bigint;
  ioctl(descriptor: number, request: bigint, value: Uint16Array): number;
  mkfifo(path: string, mode: number): number;
  mount(source: string, target: string, type: string, flags: bigint, options: string): number;
  pipe2(ends: Int32Array, flags: number): number;
  ptsname_r(descriptor: number, name: Buffer, size: bigint): number;
  renameat2(fromDirectory: number, from: string, toDirectory: number, to: string, flags: number): number;
  setxattr(path: string, name: string, value: Buffer, size: bigint, flags: number): number;
  umount2(target: string, flags: number): number;
  socket(domain: number, type: number, protocol: number): number;
  unlockpt(descriptor: number): number;
}

let loaded: Libc | null | undefined;

/**
 * The libc calls that Node does not expose, or `null` in a runtime without `node:ffi`. `ptsname_r` fails with a
 * positive number, the others with -1.
 */
export function libc(): Libc | null {
  if (loaded === undefined) loaded = openLibc(CALLS) as Libc | null;
  return loaded;
}

/** Throws if libc lacks one of the calls. */
export function openLibc(calls: Ffi.FunctionDefinitions): object | null {
  // Suppress the warning that the module is experimental: users cannot act on it.
  const warn = process.emitWarning.bind(process);
  process.emitWarning = () => undefined;
  try {
    // Node's types wrongly declare that the module always exists.
    const ffi = process.getBuiltinModule('node:ffi') as typeof Ffi | undefined;
    return ffi?.dlopen(null, calls).functions ?? null;
  } finally {
    process.emitWarning = warn;
  }
}
