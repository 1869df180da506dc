// Reads an SFTP URL, and what OpenSSH's `sftp` prints.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { PlacedFile } from './port.ts';

export interface SftpAddress {
  readonly user: string;
  readonly host: string;
  readonly port: string;
  /** A relative path begins in the user's home. */
  readonly path: string;
}

const LOGIN = String.raw`(?<user>\w[\w.@-]*)@(?<host>\w[\w.-]*|\[[\da-f:]+\])`;
/** restic's two forms, so that one URL serves both programs. */
const FORMS = [
  new RegExp(String.raw`^sftp://${LOGIN}(?::(?<port>\d{1,5}))?/(?<path>[^~\p{Cc}]\P{Cc}*)$`, 'u'),
  new RegExp(String.raw`^sftp:${LOGIN}:(?<path>[^~\p{Cc}]\P{Cc}*)$`, 'u'),
];

export function parseSftpUrl(url: string): Outcome<SftpAddress> {
  const { user, host, port = '22', path } = FORMS.map((form) => form.exec(url)?.groups).find(Boolean) ?? {};
  if (user !== undefined && host !== undefined && path !== undefined)
    return ok({ user, host: host.replace(/^\[|\]$/g, ''), port, path });
  // Do not echo the URL, which may hold a password.
  const remedy =
    'Write sftp://USER@HOST/DIRECTORY, or sftp://USER@HOST:PORT//ABSOLUTE/DIRECTORY. Idunn logs in with a key.';
  return refused(refusal('bucket-url-invalid', 'The SFTP URL cannot be read.', { remedy }));
}

const FILE_LINE = /^-\S+ +\S+ +\S+ +\S+ +(\d+) (\w{3} +\d+) +(?:(\d\d:\d\d)|(\d{4})) (\S+)$/;
const DAY_MS = 86_400_000;

/** The files in the output of `ls -ln`, with times in UTC. A time is exact to the minute at best. */
export function filesIn(listing: string, nowMs: number): PlacedFile[] {
  return listing.split('\n').flatMap((line) => {
    const [, bytes, day, time, year, key] = FILE_LINE.exec(line) ?? [];
    if (key === undefined) return [];
    const thisYear = new Date(nowMs).getUTCFullYear();
    const inYear = (number: number): number => Date.parse(`${day} ${number} ${time ?? '00:00'} UTC`);
    // `sftp` shows the year in place of the time for an old file, and for one from a clock that is ahead.
    const modifiedMs =
      year === undefined
        ? inYear(inYear(thisYear) <= nowMs ? thisYear : thisYear - 1)
        : Math.min(inYear(Number(year)) + DAY_MS, nowMs);
    return { key, bytes: Number(bytes), modifiedMs };
  });
}
