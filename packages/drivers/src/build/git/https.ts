import { isSameServer } from '@idunn/config';
import { decodeText, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { NOWHERE } from './command.ts';
import { withdrawn } from './origin.ts';
import type { GitConnection } from './process.ts';
import { complaintOf, type Visit } from './remote.ts';

const REDIRECTS_LIMIT = 5;
/** The path that git requests first, relative to a repository's URL. */
const REFS = '/info/refs';
const REDIRECTED = /returned error: 30[12378]/;
const DENIED = /could not read Username|Authentication failed|returned error: 40[13]/;

/**
 * Fetches over https. Git follows no redirect, so that the token goes nowhere else. This function follows redirects to
 * a repository on the same server, and reports any other.
 */
export async function overHttps(visit: Visit): Promise<Outcome<'fetched'>> {
  const { git, origin, signal } = visit;
  const connection = await connectionOf(visit);
  if (!connection.ok) return connection;
  let url = origin;
  for (let followed = 0; ; followed++) {
    const fetched = await visit.fetch(git.connected(connection.value), url);
    const complaint = complaintOf(fetched);
    if (DENIED.test(complaint)) return denied(visit, complaint);
    if (!REDIRECTED.test(complaint)) return fetched;
    const location = await locationOf(visit, connection.value, url);
    if (signal.aborted) return withdrawn(origin);
    if (location === null) return fetched;
    const isRepository = location.pathname.endsWith(REFS);
    const path = isRepository ? location.pathname.slice(0, -REFS.length) : location.pathname;
    // Drop the query and the user name, which may be secret.
    url = `${location.protocol}//${location.host}${path}`;
    if (!isSameServer(origin, url)) return redirected(origin, `${url}, which is another server`);
    if (!isRepository) return redirected(origin, `${url}, which is no repository`);
    if (followed === REDIRECTS_LIMIT) return redirected(origin, `${url}, after ${REDIRECTS_LIMIT} other redirects`);
  }
}

async function connectionOf({ origin, access, readSecret }: Visit): Promise<Outcome<GitConnection>> {
  if (access === null) return ok({});
  const environment = access.caFile === null ? {} : { GIT_SSL_CAINFO: access.caFile };
  if (access.credential === null) return ok({ environment });
  const read = await readSecret(access.credential);
  if (!read.ok) return read;
  const decoded = decodeText(read.value);
  const token = 'text' in decoded ? decoded.text.trim() : '';
  if (!/^\P{Cc}+$/u.test(token)) {
    const reason = `The secret ${access.credential.name} is no token: it is not one line of text.`;
    return refused(refusal('source-credential-invalid', reason));
  }
  const basic = Buffer.from(`${access.tokenUser}:${token}`).toString('base64');
  const settings = { [`http.${new URL(origin).origin}/.extraHeader`]: `Authorization: Basic ${basic}` };
  return ok({ environment, settings, hidden: [basic, token] });
}

/** Git reveals a redirect's location only in its trace. The rest of the trace is discarded. */
async function locationOf({ git, signal }: Visit, connection: GitConnection, url: string): Promise<URL | null> {
  const environment = { ...connection.environment, GIT_TRACE_CURL: '2', GIT_TRACE_CURL_NO_DATA: '1' };
  const words = ['ls-remote', '--quiet', '--end-of-options', url, 'HEAD'];
  const call = { directory: NOWHERE, transport: 'https', words, signal } as const;
  const { stderr } = await git.connected({ ...connection, environment }).run(call, 1_048_576);
  const [, location] = /<= Recv header: location: *(\S+)/i.exec(stderr) ?? [];
  return location === undefined ? null : URL.parse(location, `${url}${REFS}`);
}

const redirected = (origin: string, where: string): Outcome<never> =>
  refused(refusal('source-redirected', `${origin} redirects to ${where}.`));

function denied({ target, origin, access }: Visit, stderr: string): Outcome<never> {
  const name = access?.credential?.name;
  const [reason, remedy] =
    name === undefined
      ? [
          `${origin} is private, or does not exist.`,
          `Run idunn secret set ${target} git-token, and add to the binding: token = { secret = "git-token" }`,
        ]
      : [
          `${origin} does not accept the token ${name} with the user name ${access?.tokenUser}.`,
          `Give ${name} a token that may read the repository. If the server wants another user name, set token_user.`,
        ];
  return refused(refusal('source-access-denied', reason, { remedy, detail: { stderr } }));
}
