import { libc, type Pinned } from '@idunn/kernel/ownership';

/** A POSIX access list as Linux keeps it: a version, then entries of eight bytes, ordered by tag and id. */
const ATTRIBUTE = 'system.posix_acl_access';
const VERSION = Buffer.from([2, 0, 0, 0]);
const ENTRY_BYTES = 8;
const LARGEST_BYTES = 65_536;
const TAG = { owner: 0x01, user: 0x02, group: 0x04, mask: 0x10, others: 0x20 } as const;
const NO_ID = 0xffff_ffff;
const [READ, PASS] = [4, 1];

type Entry = readonly [tag: number, id: number, rights: number];

/**
 * Sets an access list that stops the group from writing and denies each user in `denied` all access, except as the
 * owner. The owner's `chmod` cannot undo this: it changes only the mask, and group members never get the rights of
 * "others". Other entries stay. Returns false if access lists are unsupported.
 */
export function limitAccess({ path, status }: Pinned, mode: number, denied: readonly number[] = []): boolean {
  const reads = status.isDirectory() || (mode & 0o100) !== 0 ? READ | PASS : READ;
  const ours: Entry[] = [
    [TAG.owner, NO_ID, (mode >> 6) & 7],
    [TAG.group, NO_ID, reads],
    [TAG.mask, NO_ID, (mode >> 3) & 7],
    [TAG.others, NO_ID, 0],
  ];
  for (const uid of denied) ours.push([TAG.user, uid, 0]);
  const others = readEntries(path).filter(([tag, id]) => !ours.some((entry) => entry[0] === tag && entry[1] === id));
  const ordered = [...ours, ...others].sort((one, other) => one[0] - other[0] || one[1] - other[1]);
  const bytes = Buffer.concat([VERSION, ...ordered.map(encode)]);
  return libc()?.setxattr(path, ATTRIBUTE, bytes, BigInt(bytes.length), 0) === 0;
}

function readEntries(path: string): readonly Entry[] {
  const bytes = Buffer.allocUnsafe(LARGEST_BYTES);
  const length = Number(libc()?.getxattr(path, ATTRIBUTE, bytes, BigInt(bytes.length)) ?? 0);
  const entries: Entry[] = [];
  for (let at = VERSION.length; at < length; at += ENTRY_BYTES) {
    entries.push([bytes.readUInt16LE(at), bytes.readUInt32LE(at + 4), bytes.readUInt16LE(at + 2)]);
  }
  return entries;
}

function encode([tag, id, rights]: Entry): Buffer {
  const bytes = Buffer.alloc(ENTRY_BYTES);
  bytes.writeUInt16LE(tag, 0);
  bytes.writeUInt16LE(rights, 2);
  bytes.writeUInt32LE(id, 4);
  return bytes;
}
