/**
 * Bits of an access mask (winnt.h). The right to change the list or the owner, or GENERIC_ALL, implies every other
 * right.
 */
const TAKES_OVER = 0x4_0000 | 0x8_0000 | 0x1000_0000;
/** DELETE and FILE_DELETE_CHILD. */
const REPLACES = 0x1_0000 | 0x40 | TAKES_OVER;
const RIGHTS = {
  read: 0x1 | 0x8000_0000 | TAKES_OVER,
  write: 0x2 | 0x4 | 0x4000_0000 | REPLACES,
  replace: REPLACES,
} as const;
export type FileRight = keyof typeof RIGHTS;

/**
 * SYSTEM, Administrators and TrustedInstaller are the equivalent of root. OWNER RIGHTS is covered by the check of the
 * owner.
 */
const TRUSTED = [
  'S-1-5-18',
  'S-1-5-32-544',
  'S-1-5-80-956008885-3418522649-1831038044-1853292631-2271478464',
  'S-1-3-4',
];
const EVERYONE = 'S-1-1-0';
const NAMES: Readonly<Record<string, string>> = {
  [EVERYONE]: 'Everyone',
  'S-1-5-11': 'Authenticated Users',
  'S-1-5-32-545': 'Users',
};
/** ACCESS_ALLOWED_ACE and its conditional variant. */
const ALLOWING = [0, 9];
const INHERIT_ONLY = 0x8;

/** Converts a binary SID (MS-DTYP 2.4.2.2) to text. */
export function sidAt(bytes: Buffer, at: number): string {
  const parts = Array.from({ length: bytes.readUInt8(at + 1) }, (_, index) => bytes.readUInt32LE(at + 8 + 4 * index));
  return ['S-1', bytes.readUIntBE(at + 2, 6), ...parts].join('-');
}

/**
 * Returns a user other than `userSid` and the administrators who has a right under a self-relative security descriptor
 * (MS-DTYP 2.4.6), or `null`. It ignores deny entries, so it may report a false positive.
 */
export function otherWhoMay(descriptor: Buffer, right: FileRight, userSid: string): string | null {
  const [ownerOffset, listOffset] = [descriptor.readUInt32LE(4), descriptor.readUInt32LE(16)];
  // A file system without access lists, such as FAT, lets everybody do everything.
  const holders = [ownerOffset === 0 || listOffset === 0 ? EVERYONE : sidAt(descriptor, ownerOffset)];
  const count = listOffset === 0 ? 0 : descriptor.readUInt16LE(listOffset + 4);
  // An entry has its type at byte 0, its flags at 1, its size at 2, its access mask at 4 and its SID at 8.
  for (let index = 0, at = listOffset + 8; index < count; index++, at += descriptor.readUInt16LE(at + 2)) {
    const applies = ALLOWING.includes(descriptor.readUInt8(at)) && (descriptor.readUInt8(at + 1) & INHERIT_ONLY) === 0;
    if (applies && (descriptor.readUInt32LE(at + 4) & RIGHTS[right]) !== 0) holders.push(sidAt(descriptor, at + 8));
  }
  const other = holders.find((sid) => sid !== userSid && !TRUSTED.includes(sid));
  return other === undefined ? null : (NAMES[other] ?? other);
}

/**
 * Whether a self-relative security descriptor names `userSid`, SYSTEM or the administrators as the owner. Windows gives
 * every object an owner. Wine, which has one user, leaves it out unless the creator names one.
 */
export function isOwnedBy(descriptor: Buffer, userSid: string): boolean {
  const ownerOffset = descriptor.readUInt32LE(4);
  return ownerOffset === 0 || [userSid, ...TRUSTED.slice(0, 2)].includes(sidAt(descriptor, ownerOffset));
}

/** FILE_ALL_ACCESS, and the flags by which files and directories inherit an entry. */
const [ALL, INHERITED] = [0x1f_01ff, 0x3];
/** Self-relative, with a list that inherits nothing from the parent directory. */
const CONTROL = 0x8000 | 0x1000 | 0x4;
const [HEADER_BYTES, REVISION] = [20, 2];

const words = (...values: readonly number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);

/** A descriptor whose list gives all rights to this user, SYSTEM and the administrators, and none to anybody else. */
export function privateDescriptor(userSid: string): Buffer {
  const entries = [userSid, ...TRUSTED.slice(0, 2)].map((sid) => {
    const [authority = 0, ...parts] = sid.split('-').slice(2).map(Number);
    const head = (INHERITED << 8) | ((16 + 4 * parts.length) << 16);
    return words(head, ALL, 1 | (parts.length << 8), authority << 24, ...parts);
  });
  const list = Buffer.concat(entries);
  const header = words(1 | (CONTROL << 16), 0, 0, 0, HEADER_BYTES);
  return Buffer.concat([header, words(REVISION | ((8 + list.length) << 16), entries.length), list]);
}
