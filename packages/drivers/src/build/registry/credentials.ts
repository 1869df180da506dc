import { readFile } from 'node:fs/promises';
import type { SecretGrant } from '@idunn/config';
import { isErrno, messageOf, type Outcome, ok } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import { bareLine } from '@idunn/kernel/text';
import { jsonOf } from '@idunn/release';
import { readSecret, type SecretSources } from '@idunn/system';
import { z } from 'zod';
import { RegistryFault } from './fault.ts';

const text = z.string().optional();
const dockerConfig = z.object({
  auths: z.record(z.string(), z.object({ auth: text, username: text, password: text })).default({}),
  credsStore: text,
  credHelpers: z.record(z.string(), z.string()).default({}),
});

const helperAnswer = z.object({ Username: z.string(), Secret: z.string().min(1) });
const HELPER_LIMIT_MS = 30_000;

/** The API host of a registry's name or URL. Docker Hub has three names, and `docker login` stores it as a URL. */
export const apiHost = (name: string): string =>
  name.replace(/^https?:\/\/|\/.*$/g, '').replace(/^(?:index\.)?docker\.io$/, 'registry-1.docker.io');

export interface RegistryLogin {
  /** The value of an Authorization header; `null`: there is no login. */
  readonly basic: string | null;
  /** A description for refusals. It contains no secret (F30). */
  readonly described: string;
}

/**
 * The scope of a key in `auths`. Podman's keys may name a namespace or a repository. The path in Docker's keys has no
 * meaning.
 */
const scopeOf = (key: string): string =>
  apiHost(key) + (/^https?:|\/v[12]\/$/.test(key) ? '' : key.replace(/^[^/]*|\/+$/g, ''));

/**
 * The login for a repository, from a file in the format of Docker's config.json. The most specific key wins, as in
 * containers-auth.json(5). The file must exist only if it was named explicitly.
 */
export async function loginFor(repository: string, file: string, isNamed: boolean): Promise<RegistryLogin> {
  const bytes = await readFile(file).catch((error: unknown) => {
    if (!isNamed && isErrno(error, 'ENOENT', 'ENOTDIR')) return Buffer.from('{}');
    throw new RegistryFault('registry-denied', `The logins cannot be read: ${messageOf(error)}.`);
  });
  // The parser's error is discarded, because it could quote the logins in the file.
  const config = dockerConfig.safeParse(jsonOf(bytes)).data;
  if (config === undefined) throw new RegistryFault('registry-denied', `${file} is not in the format of config.json.`);
  const of = <T>(all: Record<string, T>): T | undefined =>
    Object.entries(all)
      .filter(([key]) => `${repository}/`.startsWith(`${scopeOf(key)}/`))
      .toSorted(([one], [other]) => scopeOf(other).length - scopeOf(one).length)[0]?.[1];
  const { auth, username, password } = of(config.auths) ?? {};
  const pair = auth
    ? Buffer.from(auth, 'base64')
    : username && password
      ? Buffer.from(`${username}:${password}`)
      : null;
  if (pair !== null) return { basic: `Basic ${pair.toString('base64')}`, described: `with the login in ${file}` };
  const helper = of(config.credHelpers) ?? config.credsStore;
  if (!helper) return { basic: null, described: `without a login: ${file} has none for ${repository}` };
  const program = `docker-credential-${helper}`;
  // Docker stores the login of its own registry under a URL.
  const server = apiHost(repository).replace(/^registry-1\.docker\.io$/, 'https://index.docker.io/v1/');
  const stored = helperAnswer.safeParse(jsonOf(await askHelper(program, server))).data;
  // A public repository needs no login, so a helper that fails is no refusal yet.
  if (stored === undefined) return { basic: null, described: `without a login: ${program} of ${file} gave none` };
  const basic = `Basic ${Buffer.from(`${stored.Username}:${stored.Secret}`).toString('base64')}`;
  return { basic, described: `with the login from ${program}` };
}

/** A binding's login as `USER:PASSWORD`. A token from a file or a command usually ends in a line break. */
export async function readLogin(
  { user, secret }: { readonly user: string; readonly secret: SecretGrant },
  sources: SecretSources,
): Promise<Outcome<string>> {
  const token = await readSecret(secret, sources);
  return token.ok ? ok(`${user}:${bareLine(token.value).toString()}`) : token;
}

/**
 * Asks a credential helper, and returns nothing if it fails. Each login asks anew, because the answer expires: ECR's
 * after twelve hours.
 */
async function askHelper(program: string, server: string): Promise<Buffer> {
  const result = await runToEnd(program, ['get'], { input: server, limitMs: HELPER_LIMIT_MS, kill: 'SIGKILL' });
  return result.error === null ? result.stdoutBytes : Buffer.alloc(0);
}
