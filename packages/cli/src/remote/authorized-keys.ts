import { createHash } from 'node:crypto';
import { shellLine } from '@idunn/install/shell';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Restriction } from './permit.ts';

export interface SshPublicKey {
  readonly type: string;
  readonly base64: string;
}

/** A line of `authorized_keys` that Idunn wrote. */
export interface RestrictedKey extends Restriction {
  readonly fleet: string;
  /** In the format of `ssh-keygen -l`. */
  readonly fingerprint: string;
}

const KEY = /^((?:sk-)?(?:ssh|ecdsa)-[\w@.-]+)[ \t]+([A-Za-z0-9+/]+={0,2})(?:[ \t].*)?$/;
const RESTRICTED = /^restrict,command=".*? --fleet (.+) bridge --key (\S+) --target (\S+)(?: --added \d+)?" \S+ (\S+)/;

/** Parses the key from the text of a `.pub` file. The text is never shown, because it may be a private key. */
export function publicKeyOf(text: string): Outcome<SshPublicKey> {
  const invalid = (reason: string): Outcome<never> => refused(refusal('access-key-invalid', reason));
  if (text.includes('PRIVATE KEY')) return invalid('This is a private key; the server needs only its public half.');
  const [, type, base64] = KEY.exec(text.trim()) ?? [];
  if (type === undefined || base64 === undefined) return invalid('Give one line such as ssh-ed25519 AAAA….');
  const [embeddedType, ...fields] = splitKeyFields(Buffer.from(base64, 'base64')) ?? [];
  if (embeddedType?.toString() !== type || fields.length === 0) return invalid('The key is damaged or cut short.');
  return ok({ type, base64 });
}

/** A key is a list of length-prefixed fields (RFC 4253, section 6.6). */
function splitKeyFields(blob: Buffer): Buffer[] | null {
  const fields: Buffer[] = [];
  let offset = 0;
  while (offset + 4 <= blob.length) {
    const end = offset + 4 + blob.readUInt32BE(offset);
    fields.push(blob.subarray(offset + 4, end));
    offset = end;
  }
  return offset === blob.length ? fields : null;
}

/** `restrict` turns off terminals and all forwarding. The forced command replaces whatever the client requests. */
export function restrictedLine(
  program: readonly string[],
  { fleet, name, target, addedMs }: Omit<RestrictedKey, 'fingerprint'>,
  { type, base64 }: SshPublicKey,
): Outcome<string> {
  const added = addedMs === undefined ? [] : ['--added', String(addedMs)];
  const command = shellLine([...program, '--fleet', fleet, 'bridge', '--key', name, '--target', target, ...added]);
  if (/\p{Cc}/u.test(command)) {
    return refused(refusal('files-unusable', 'The path of Idunn or of the fleet has a control character.'));
  }
  return ok(`restrict,command="${command.replaceAll('"', '\\"')}" ${type} ${base64} idunn:${name}`);
}

function parseRestrictedLine(line: string): RestrictedKey | null {
  const [match, quoted = '', name = '', target = '', base64 = ''] = RESTRICTED.exec(line.trim()) ?? [];
  if (match === undefined) return null;
  const fleet = quoted
    .replaceAll('\\"', '"')
    .replace(/^'(.*)'$/, '$1')
    .replaceAll("'\\''", "'");
  const digest = createHash('sha256').update(Buffer.from(base64, 'base64')).digest('base64');
  return { name, target, fleet, fingerprint: `SHA256:${digest.replace(/=+$/, '')}` };
}

export const restrictedKeysIn = (file: string): RestrictedKey[] =>
  file.split('\n').flatMap((line) => parseRestrictedLine(line) ?? []);

const withoutTime = (line: string): string => line.replace(/ --added \d+"/, '"');

/** Adds a line to the file. sshd uses the first line for a key, so adding a key again replaces its line. */
export function withLine(file: string, line: string, name: string, { base64 }: SshPublicKey): Outcome<string> {
  const lines = file.split('\n').map((existing) => existing.trim());
  const sameKeyIndex = lines.findIndex(
    (existing) => !existing.startsWith('#') && existing.split(/\s+/).includes(base64),
  );
  if (withoutTime(lines[sameKeyIndex] ?? '') === withoutTime(line))
    return ok(file.split('\n').with(sameKeyIndex, line).join('\n'));
  if (sameKeyIndex !== -1)
    return refused(refusal('access-key-exists', `Line ${sameKeyIndex + 1} has this key, with other rights.`));
  if (restrictedKeysIn(file).some((key) => key.name === name)) {
    return refused(refusal('access-key-exists', `Another key is named ${name}.`));
  }
  return ok(`${file}${file === '' || file.endsWith('\n') ? '' : '\n'}${line}\n`);
}

export function withoutKey(file: string, name: string): Outcome<string> {
  const rest = file.split('\n').filter((line) => parseRestrictedLine(line)?.name !== name);
  const text = rest.join('\n');
  return text === file ? refused(refusal('access-key-unknown', `No restricted key is named ${name}.`)) : ok(text);
}
