// Owners, modes, times and extended attributes. Nothing here follows a symbolic link.
import { randomInt } from 'node:crypto';
import { chmodSync, lchownSync, lstatSync, lutimesSync, type Stats } from 'node:fs';
import { bytesOf } from './names.ts';
import { systemCalls, withZero } from './system-calls.ts';

/** Linux limits both a value and the list of names to this size. */
const ATTRIBUTE_BYTES = 65_536;
const scratch = Buffer.allocUnsafe(ATTRIBUTE_BYTES);

/** A file's extended attributes: values in base64, by raw name. Access lists and file capabilities are among them. */
export type Attributes = ReadonlyMap<string, string>;

export interface Metadata {
  readonly uid: number;
  readonly gid: number;
  /** The permissions, with the setuid, setgid and sticky bits. */
  readonly mode: number;
  /** The time of the last change, in whole milliseconds. */
  readonly mtimeMs: number;
  readonly attributes: Attributes;
}

export const metadataOf = (path: Buffer, { uid, gid, mode, mtimeMs }: Stats): Metadata => ({
  uid,
  gid,
  mode: mode & 0o7777,
  mtimeMs: Math.floor(mtimeMs),
  attributes: attributesOf(path),
});

function attributesOf(path: Buffer): Attributes {
  const calls = systemCalls();
  const file = withZero(path);
  const size = BigInt(ATTRIBUTE_BYTES);
  const attributes = new Map<string, string>();
  const listed = Number(calls?.llistxattr(file, scratch, size) ?? 0);
  if (calls === null || listed <= 0) return attributes;
  const names = scratch.toString('latin1', 0, listed - 1).split('\0');
  for (const name of names.toSorted()) {
    const length = Number(calls.lgetxattr(file, withZero(bytesOf(name)), scratch, size));
    if (length >= 0) attributes.set(name, scratch.toString('base64', 0, length));
  }
  return attributes;
}

/**
 * Gives an entry the wanted metadata. Changes only what differs, so that an entry which is right keeps its ctime.
 * Returns false if the file system refused an extended attribute. Nobody else may be able to change the entry
 * meanwhile.
 */
export function applyMetadata(path: Buffer, wanted: Metadata): boolean {
  const status = lstatSync(path);
  const hasOtherOwner = status.uid !== wanted.uid || status.gid !== wanted.gid;
  // A new owner clears the setuid bit and the capabilities, so it comes first.
  if (hasOtherOwner) lchownSync(path, wanted.uid, wanted.gid);
  const applied = applyAttributes(path, wanted.attributes);
  const mayDiffer = hasOtherOwner || applied !== 'same' || (status.mode & 0o7777) !== wanted.mode;
  if (mayDiffer && !status.isSymbolicLink()) chmodSync(path, wanted.mode);
  if (Math.floor(status.mtimeMs) !== wanted.mtimeMs) {
    // The fraction keeps rounding from giving the millisecond before. Node reads a negative number as the present.
    const time = wanted.mtimeMs < 0 ? new Date(wanted.mtimeMs) : (wanted.mtimeMs + 0.01) / 1_000;
    lutimesSync(path, time, time);
  }
  return applied !== 'refused';
}

/**
 * Call this after a write into a copy that was `before`. If the original has kept its time, the copy gets that time
 * with other microseconds. restic knows a changed file only by its mtime, because links move the ctimes.
 */
export function moveMicroseconds(copy: Buffer, before: Stats, original: Stats): void {
  const wholeMs = Math.floor(original.mtimeMs);
  if (Math.floor(before.mtimeMs) !== wholeMs || lstatSync(copy).mtimeMs === before.mtimeMs) return;
  setTime(copy, wholeMs, 10 + (Math.round((before.mtimeMs - wholeMs) * 1_000) % 980));
}

/**
 * Call this for a copy that no index knew. A power cut or a killed pass may have changed its bytes since a reader saw
 * them, and the time that the reader saw is lost. The last digit differs from that of a new copy.
 */
export function shuffleMicroseconds(copy: Buffer, original: Pick<Stats, 'mtimeMs'>): void {
  setTime(copy, Math.floor(original.mtimeMs), 10 * randomInt(1, 98) + randomInt(1, 9));
}

function setTime(copy: Buffer, wholeMs: number, microseconds: number): void {
  if (wholeMs < 0) return;
  const time = (wholeMs + (microseconds + 0.3) / 1_000) / 1_000;
  lutimesSync(copy, time, time);
}

function applyAttributes(path: Buffer, wanted: Attributes): 'same' | 'changed' | 'refused' {
  const calls = systemCalls();
  const file = withZero(path);
  const present = attributesOf(path);
  const surplus = [...present.keys()].filter((name) => !wanted.has(name));
  const differing = [...wanted].filter(([name, value]) => present.get(name) !== value);
  // A security module may keep its own label.
  for (const name of surplus) calls?.lremovexattr(file, withZero(bytesOf(name)));
  const results = differing.map(([name, text]) => {
    const value = Buffer.from(text, 'base64');
    return calls?.lsetxattr(file, withZero(bytesOf(name)), withZero(value), BigInt(value.length), 0);
  });
  if (results.some((result) => result !== 0)) return 'refused';
  return surplus.length + differing.length === 0 ? 'same' : 'changed';
}

export const makeFifo = (path: Buffer): boolean => systemCalls()?.mkfifo(withZero(path), 0o600) === 0;
