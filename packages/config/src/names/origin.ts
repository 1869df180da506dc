import { absolutePath } from '../document/fields.ts';

/** The placeholder origin for a commit that was pushed from a clone, and for a binding that names no origin. */
export const PUSHED_ORIGIN = 'idunn:pushed';
/** The ref of that origin: the commit that was pushed last. */
export const PUSHED_REF = 'HEAD';
/** The placeholder path for a recipe that came from the binding's `[source.fallback]`. */
export const FALLBACK_RECIPE = 'idunn:binding';
/** The placeholder origins of a generated source, and of one that stands for a ready-made image. */
export const GENERATED_ORIGIN = 'idunn:generated';
export const IMAGE_ORIGIN = 'idunn:image';
/** The recipe among the files of a generated source. */
export const GENERATED_RECIPE = 'recipe.toml';
/** What a ready-made image declares, among the same files. So replanning the same digest needs no registry. */
export const IMAGE_FACTS = 'image.json';

export interface SshOrigin {
  readonly transport: 'ssh';
  readonly user: string;
  /** An IPv6 address has no brackets here. */
  readonly host: string;
  readonly port: number;
  readonly path: string;
}

export type ParsedOrigin =
  | { readonly transport: 'file' }
  | { readonly transport: 'https'; readonly host: string; readonly port: number }
  | SshOrigin;

// No part may begin with a dash, which a program on either side could treat as an option.
const USER = String.raw`(?<user>\w[\w.+-]*)@`;
const HOST = String.raw`(?:\[(?<address>[\da-fA-F:.]+)\]|(?<name>\w[\w.-]*))`;
const SSH_URL = new RegExp(String.raw`^ssh://(?:${USER})?${HOST}(?::(?<port>[1-9]\d{0,4}))?(?<path>/\P{Cc}+)$`, 'u');
const SCP_LIKE = new RegExp(String.raw`^${USER}${HOST}:(?<path>(?!-)\P{Cc}+)$`, 'u');

/** Parses an origin as Git does. Returns `null` if Idunn does not support it, or if it contains a password. */
export function parseOrigin(text: string): ParsedOrigin | null {
  if (absolutePath.safeParse(text).success) return { transport: 'file' };
  const ssh = (SSH_URL.exec(text) ?? SCP_LIKE.exec(text))?.groups;
  if (ssh !== undefined) {
    const { user = 'git', address, name = '', port = '22', path: rawPath = '' } = ssh;
    const path = text.startsWith('ssh://') ? decoded(rawPath)?.replace(/^\/~/, '~') : rawPath;
    if (path === undefined || /\p{Cc}/u.test(path) || Number(port) > 65_535) return null;
    return { transport: 'ssh', user, host: (address ?? name).toLowerCase(), port: Number(port), path };
  }

  const url = URL.parse(text);
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '') return null;
  return { transport: 'https', host: url.hostname, port: Number(url.port || 443) };
}

function decoded(path: string): string | undefined {
  try {
    return decodeURIComponent(path);
  } catch {
    return undefined;
  }
}

/** Whether two origins are on one server, by transport, host and port. Only then may one use the other's credential. */
export function isSameServer(one: string, other: string): boolean {
  const [a, b] = [parseOrigin(one), parseOrigin(other)];
  if (a === null || b === null || a.transport === 'file' || b.transport === 'file') return false;
  return a.transport === b.transport && a.host === b.host && a.port === b.port;
}

const HOST_KEY =
  /^(?:[^\s@]\S*\s+)??(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d{3})\s+([A-Za-z0-9+/]{60,}={0,2})(?:\s.*)?$/;

/** `TYPE KEY` of a line of a `.pub` file, of `known_hosts` or of `ssh-keyscan`; `null` for any other text. */
export function hostKeyOf(line: string): string | null {
  const [, type, key] = HOST_KEY.exec(line.trim()) ?? [];
  return type === undefined ? null : `${type} ${key}`;
}
