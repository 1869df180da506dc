import { posix } from 'node:path';
import type { Digest } from '@idunn/kernel';
import { SECRET_NAME, SECRET_NAME_RULE } from '@idunn/kernel/text';
import { z } from 'zod';
import { cronFault, isTimeZone } from '../schedule/schedule.ts';
import { SLOT } from './slots.ts';
import { isPlainWindowsPath } from './windows-path.ts';

/** Field types that recipe, binding and fleet share. */

export const nameOf = (what: string) =>
  z
    .string()
    .regex(/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/, `${what} has 1 to 63 lower-case letters, digits and inner dashes`);

export const target = nameOf('a target');
export const id = nameOf('an id');
export const secretName = z.string().regex(SECRET_NAME, `the name of a secret ${SECRET_NAME_RULE}`);

/** A dotted contract name such as `ghostlight.world`, or a versioned one such as `ghostlight/3`. */
export const contractName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._/-]{0,127}$/,
    'a contract name has letters, digits, dots, slashes and dashes, at most 128',
  );

export const program = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]{0,63}$/, 'a plain name without a slash, at most 64 characters');

export const environmentName = z
  .string()
  .regex(/^[A-Za-z_][A-Za-z0-9_]{0,127}$/, 'an environment name has letters, digits and underscores')
  .refine((name) => !name.startsWith('IDUNN_'), 'names that begin with IDUNN_ belong to Idunn');

/** Text without NUL, which neither argv nor an environment can carry. */
export const word = z
  .string()
  .max(32_768, 'at most 32,768 characters')
  .refine((text) => !text.includes('\0'), 'a NUL character cannot be passed to a program');

const isNormalized = (path: string): boolean => !/\p{Cc}/u.test(path) && posix.normalize(path) === path;

export const absolutePath = z
  .string()
  .max(4_096)
  .refine(
    (path) => posix.isAbsolute(path) && isNormalized(path) && (path === '/' || !path.endsWith('/')),
    'an absolute path, without "..", ".", // or a slash at its end',
  );

/**
 * A path on the target's machine, which may run Windows. Planning checks it against that machine's operating system.
 */
export const machinePath = z
  .string()
  .max(4_096)
  .superRefine((path, context) => {
    const [fault] = absolutePath.safeParse(path).error?.issues ?? [];
    if (fault === undefined || isPlainWindowsPath(path)) return;
    context.addIssue({ code: 'custom', message: /^[A-Za-z]:|\\/.test(path) ? WINDOWS_PATH : fault.message });
  });
const WINDOWS_PATH =
  "an absolute path; for Windows like 'C:\\Tools\\app', in single quotes, with a drive and no backslash at its end";

/** The directory containing `path` that a sandbox reserves for itself. No host path can be mounted there. */
export const sandboxPlaceOf = (path: string): string | undefined =>
  path === '/' ? '/' : ['/dev', '/idunn', '/proc', '/tmp'].find((place) => `${path}/`.startsWith(`${place}/`));

/**
 * A path that stays inside its root, without `..` or `.`. `relativePathOrRoot` also allows a lone `.` for the root
 * itself.
 */
export const relativePath = z
  .string()
  .min(1)
  .max(1_024)
  .refine(
    (path) => !posix.isAbsolute(path) && isNormalized(path) && path !== '.' && !escapes(path) && !path.endsWith('/'),
    'a relative path that stays inside, without "..", ".", // or a slash at its end',
  );
export const relativePathOrRoot = z.union([z.literal('.'), relativePath], 'a relative path, or "."');

const escapes = (path: string): boolean => path === '..' || path.startsWith('../');

export const digest = z
  .string()
  .regex(/^(?:sha256:)?[0-9a-f]{64}$/, 'a SHA-256: 64 lower-case hexadecimal digits')
  .transform((text): Digest => (text.startsWith('sha256:') ? (text as Digest) : `sha256:${text}`));

export const objectId = z
  .string()
  .regex(/^(?:[0-9a-f]{40}|[0-9a-f]{64})$/, 'a full git object id: 40 or 64 lower-case hexadecimal digits');

/** A fully qualified ref, by the rules of git-check-ref-format. */
export const ref = z
  .string()
  .max(255)
  .refine(
    (name) => isQualifiedRef(name) || PULL_REF.test(name),
    'a full ref such as refs/heads/main, as git check-ref-format accepts it',
  );

/** Where forges keep the head of a pull request, which may come from a fork. */
export const PULL_REF = /^refs\/(?:pull|merge-requests)\/\d+\/head$/;

export function isQualifiedRef(name: string): boolean {
  return (
    /^refs\/(?:heads|tags)\/[^\p{Cc} ~^:?*[\\]+$/u.test(name) &&
    !name.includes('..') &&
    !name.includes('@{') &&
    !name.includes('//') &&
    !/[/.]$/.test(name) &&
    name.split('/').every((part) => !part.startsWith('.') && !part.endsWith('.lock'))
  );
}

export const isHostName = (text: string): boolean =>
  text.length <= 253 && text.split('.').every((label) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label));
export const hostName = z.string().refine(isHostName, 'a host name in lower case');

export const positive = (max: number) => z.int().min(1).max(max);
export const durationMs = (maxMs: number) => z.int().min(1).max(maxMs);
export const port = z.int().min(1).max(65_535);

export const HOUR_MS = 3_600_000;

/** The field `schedule`. */
export const cronExpression = z
  .string()
  .max(256, { abort: true })
  .superRefine((cron, context) => {
    const message = cronFault(cron);
    if (message !== null) context.addIssue({ code: 'custom', message });
  });

/** The field `time_zone`. The default is not the machine's zone, so that a plan means the same everywhere. */
export const timeZone = z.string().refine(isTimeZone, 'an IANA time zone such as "Europe/Oslo"').default('UTC');

/** When a job runs, and for how long. */
export const jobTiming = {
  schedule: cronExpression,
  time_zone: timeZone,
  overlap: z.enum(['skip', 'queue', 'replace']).default('skip'),
  timeout_ms: durationMs(7 * 24 * HOUR_MS).default(HOUR_MS),
};

/** The name of a placeholder (`slot`), which Idunn fills in an argument or an environment value. */
export const slotName = z
  .string()
  .regex(
    SLOT,
    'a slot is state-root, state-path:ID, state-url:ID, endpoint-host, endpoint-port, endpoint-socket, ' +
      'activation-directory, artifact:ID, operator:ID, secret-file:NAME, secret-directory, ' +
      'dependency-host:NAME, dependency-port:NAME, dependency-secret:NAME',
  );

export const launchWord = z.union([word, z.strictObject({ slot: slotName })], 'a text, or { slot = "…" }');

/** Zod's `protocol` option refuses forms that browsers and earlier releases accept, such as `https:/host`. */
export const httpsUrl = (error: string): z.ZodURL =>
  z.url({ error, abort: true }).refine((url) => new URL(url).protocol === 'https:', { error, abort: true });
