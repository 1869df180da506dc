import { realpath } from 'node:fs/promises';
import { decodeText, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readSecretFile } from '@idunn/kernel/ownership';

export const KEY_KEPT_MS = 60_000;

export interface BucketKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** What providers and their tools call each part, in lower case and without separators or a leading `aws` or `s3`. */
const NAMES = {
  accessKeyId: ['accesskeyid', 'accesskey', 'keyid'],
  secretAccessKey: ['secretaccesskey', 'secretkey', 'applicationkey'],
  sessionToken: ['sessiontoken'],
} as const;

type Profile = Map<string, string>;

/** Reads a credentials file, which must not be readable by other users. A refusal never includes any of its content. */
export async function readCredentialsFile(file: string): Promise<Outcome<BucketKey>> {
  const label = `The bucket's credentials file ${file}`;
  const read = await readSecretFile(await realpath(file).catch(() => file), label);
  if (read.ok) return parseCredentials(read.value, label);
  const advice = read.refusal.code === 'secret-readable-by-others' ? { remedy: `Run: chmod 600 '${file}'` } : {};
  return refused(refusal('bucket-credentials-unusable', read.refusal.reason, advice));
}

/** Takes AWS's credentials file, lines of `NAME=value`, and the CSV file that AWS's console offers. */
export function parseCredentials(source: string | Uint8Array, label = 'The text'): Outcome<BucketKey> {
  const remedy = 'Give the key as two lines: AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=….';
  const unusable = (because: string): Outcome<never> =>
    refused(refusal('bucket-credentials-unusable', `${label} ${because}.`, { remedy }));
  const decoded = decodeText(source);
  if ('fault' in decoded) return unusable('is not UTF-8 text');
  const profiles = profilesOf(decoded.text);
  if (profiles.size > 1 && !profiles.has('default')) return unusable('has several profiles, and none is [default]');
  const profile = profiles.get('default') ?? [...profiles.values()][0];
  const [accessKeyId, secretAccessKey, sessionToken] = Object.values(NAMES).map((names) =>
    names.map((name) => profile?.get(name)).find((value) => value !== undefined && value !== ''),
  );
  if (accessKeyId === undefined) return unusable('has no AWS_ACCESS_KEY_ID');
  if (secretAccessKey === undefined) return unusable('has no AWS_SECRET_ACCESS_KEY');
  if (!/^[!-~]+$/.test(accessKeyId)) return unusable('has a space or an unusual character in AWS_ACCESS_KEY_ID');
  return ok({ accessKeyId, secretAccessKey, ...(sessionToken === undefined ? {} : { sessionToken }) });
}

/** The text of a credentials file that holds `key`. */
export function credentialsText({ accessKeyId, secretAccessKey, sessionToken }: BucketKey): string {
  const token = sessionToken === undefined ? '' : `AWS_SESSION_TOKEN="${sessionToken}"\n`;
  return `AWS_ACCESS_KEY_ID="${accessKeyId}"\nAWS_SECRET_ACCESS_KEY="${secretAccessKey}"\n${token}`;
}

function profilesOf(text: string): ReadonlyMap<string, Profile> {
  const lines = text.split('\n').map((line) => line.trim());
  // The console's CSV file has the names in its first line, and the values in its second.
  const [head = [], row = []] = lines.map((line) => line.split(','));
  if (head.map(normalName).includes('secretaccesskey')) {
    return new Map([
      ['default', new Map(head.map((name, column) => [normalName(name), bareValue(row[column] ?? '')]))],
    ]);
  }

  const profiles = new Map<string, Profile>();
  let current = 'default';
  for (const line of lines) {
    current = /^\[\s*(?:profile\s+)?(.*?)\s*\]/.exec(line)?.[1] ?? current;
    const [, name, value] = /^(?:export\s+)?(\w[\w -]*?)\s*[=:]\s*(.*)$/.exec(line) ?? [];
    if (name === undefined || value === undefined) continue;
    profiles.set(current, (profiles.get(current) ?? new Map<string, string>()).set(normalName(name), bareValue(value)));
  }
  return profiles;
}

const normalName = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9]/g, '')
    .replace(/^(?:aws|s3|r2|scw|minio|litestream)/, '');

/** Strips quotes and a trailing comment. */
const bareValue = (value: string): string =>
  /^(["'])(.*?)\1(?:\s+[#;].*)?$/.exec(value)?.[2] ?? value.replace(/\s+[#;].*$/, '');
