// Large ids and extended attributes in a tar file's extended headers, as libarchive writes them.
import type { EntryDetails } from '../backups/manifest.ts';
import type { Metadata } from './metadata.ts';

/** The tar library writes an id as six octal digits. */
const LARGEST_PLAIN_ID = 0o777_777;
const ATTRIBUTE = 'LIBARCHIVE.xattr.';

const escapeName = (name: string): string =>
  name.replaceAll(/[^\w.-]/g, (byte) => `%${Buffer.from(byte, 'latin1').toString('hex')}`);
const unescapeName = (text: string): string =>
  text.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => Buffer.from(hex, 'hex').toString('latin1'));

export const paxOf = ({ uid, gid, attributes }: Metadata): Readonly<Record<string, string>> => ({
  ...(uid > LARGEST_PLAIN_ID && { uid: String(uid) }),
  ...(gid > LARGEST_PLAIN_ID && { gid: String(gid) }),
  ...Object.fromEntries([...attributes].map(([name, value]) => [ATTRIBUTE + escapeName(name), value])),
});

export function metadataIn({ header, ...plain }: EntryDetails): Metadata {
  const { uid, gid, mode } = header ?? plain;
  const pax = (header?.pax ?? {}) as Readonly<Record<string, string>>;
  const attributes = Object.entries(pax).flatMap(([key, value]) =>
    key.startsWith(ATTRIBUTE) ? [[unescapeName(key.slice(ATTRIBUTE.length)), value] as const] : [],
  );
  return {
    uid: Number(pax['uid'] ?? uid),
    gid: Number(pax['gid'] ?? gid),
    mode: mode & 0o7777,
    mtimeMs: plain.mtime.getTime(),
    attributes: new Map(attributes),
  };
}
