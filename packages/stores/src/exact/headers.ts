// Large ids and extended attributes in a tar file's extended headers, as libarchive writes them.
import type { EntryDetails } from '../backups/manifest.ts';
import type { Metadata } from './metadata.ts';

/** The tar library writes a user or group id as six octal digits, so a larger id needs an extended header. */
const LARGEST_PLAIN_ID = 0o777_777;
const ATTRIBUTE_PREFIX = 'LIBARCHIVE.xattr.';

const escapeName = (name: string): string =>
  name.replaceAll(/[^\w.-]/g, (byte) => `%${Buffer.from(byte, 'latin1').toString('hex')}`);
const unescapeName = (text: string): string =>
  text.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => Buffer.from(hex, 'hex').toString('latin1'));

export const paxOf = ({ uid, gid, attributes }: Metadata): Readonly<Record<string, string>> => ({
  ...(uid > LARGEST_PLAIN_ID && { uid: String(uid) }),
  ...(gid > LARGEST_PLAIN_ID && { gid: String(gid) }),
  ...Object.fromEntries([...attributes].map(([name, value]) => [ATTRIBUTE_PREFIX + escapeName(name), value])),
});

export function metadataIn({ header, ...details }: EntryDetails): Metadata {
  const { uid, gid, mode } = header ?? details;
  const pax = (header?.pax ?? {}) as Readonly<Record<string, string>>;
  const attributes = Object.entries(pax).flatMap(([key, value]) =>
    key.startsWith(ATTRIBUTE_PREFIX) ? [[unescapeName(key.slice(ATTRIBUTE_PREFIX.length)), value] as const] : [],
  );
  return {
    uid: Number(pax['uid'] ?? uid),
    gid: Number(pax['gid'] ?? gid),
    mode: mode & 0o7777,
    mtimeMs: details.mtime.getTime(),
    attributes: new Map(attributes),
  };
}
