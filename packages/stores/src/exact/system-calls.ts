import { openLibc } from '@idunn/kernel/trees';

/** A path is passed as bytes that end in a zero, because it need not be UTF-8. */
const CALLS = {
  fallocate: { arguments: ['int32', 'int32', 'int64', 'int64'], return: 'int32' },
  ioctl: { arguments: ['int32', 'uint64', 'buffer'], return: 'int32' },
  lgetxattr: { arguments: ['buffer', 'buffer', 'buffer', 'uint64'], return: 'int64' },
  llistxattr: { arguments: ['buffer', 'buffer', 'uint64'], return: 'int64' },
  lremovexattr: { arguments: ['buffer', 'buffer'], return: 'int32' },
  lseek: { arguments: ['int32', 'int64', 'int32'], return: 'int64' },
  lsetxattr: { arguments: ['buffer', 'buffer', 'buffer', 'uint64', 'int32'], return: 'int32' },
  mkfifo: { arguments: ['buffer', 'uint32'], return: 'int32' },
} as const;

interface SystemCalls {
  fallocate(descriptor: number, mode: number, offset: bigint, length: bigint): number;
  ioctl(descriptor: number, request: bigint, value: Uint8Array): number;
  lgetxattr(path: Buffer, name: Buffer, value: Buffer, size: bigint): bigint;
  llistxattr(path: Buffer, names: Buffer, size: bigint): bigint;
  lremovexattr(path: Buffer, name: Buffer): number;
  lseek(descriptor: number, offset: bigint, whence: number): bigint;
  lsetxattr(path: Buffer, name: Buffer, value: Buffer, size: bigint, flags: number): number;
  mkfifo(path: Buffer, mode: number): number;
}

let loaded: SystemCalls | null | undefined;

/** Loads the system calls, or returns `null` in a runtime without `node:ffi`. Each call returns -1 if it fails. */
export function systemCalls(): SystemCalls | null {
  if (loaded === undefined) loaded = openLibc(CALLS) as SystemCalls | null;
  return loaded;
}

export const withZero = (bytes: Buffer): Buffer => Buffer.concat([bytes], bytes.length + 1);
