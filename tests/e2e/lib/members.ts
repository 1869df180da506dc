// Logs in to an app, deploys a version that is broken behind the login, and searches for the credentials (S1).
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Fleet, Ran } from './fleet.ts';

export const MEMBERS_APP: string = readFileSync(join(import.meta.dirname, 'members-app.mjs'), 'utf8');
const QUERY_TOKEN = 'lemonsqueezer';

export interface MembersApp {
  readonly fleet: Fleet;
  readonly target: string;
  readonly url: string;
  idunn(...words: string[]): Promise<Ran>;
  commit(program: string): Promise<unknown>;
  /** Whether the files of the running copy are there to be searched. */
  isCopyRunning(): Promise<boolean> | boolean;
}

/** Makes the fleet's programs put their temporary files where the search finds them. Call it before they start. */
export function withOwnTemporary({ work }: Fleet, t: { after(end: () => void): void }): void {
  const before = process.env['TMPDIR'];
  mkdirSync(join(work, 'tmp'));
  process.env['TMPDIR'] = join(work, 'tmp');
  t.after(() => (before === undefined ? delete process.env['TMPDIR'] : (process.env['TMPDIR'] = before)));
}

/** The files with one of the texts. `work` has all directories of the daemon and of its agent. */
const filesWith = ({ work }: Fleet, texts: readonly string[]): Promise<readonly string[]> =>
  new Promise((resolve) => {
    const words = ['-rlFs', '--devices=skip', ...texts.flatMap((text) => ['-e', text]), work];
    execFile('grep', words, (_notFound, out) => resolve(out.split('\n').filter(Boolean)));
  });

/** Whether a recipe's program has printed a cookie on its copy, and Idunn's log of that is still there. */
export const hasMaskedLog = async (fleet: Fleet): Promise<boolean> =>
  (await filesWith(fleet, ['session=***'])).some((file) => file.endsWith('program.log'));

/** The service must be live. */
export async function breakBehindLogin(app: MembersApp): Promise<void> {
  const { fleet, target, url } = app;
  const outputs: string[] = [];
  async function idunn(...words: string[]): Promise<string> {
    const { out, err } = await app.idunn(...words);
    outputs.push(out + err);
    return out + err;
  }
  async function logIn(): Promise<string> {
    const { headers } = await fetch(`${url}/login`, { method: 'POST', redirect: 'manual' });
    return /session=(\w+)/.exec(headers.get('set-cookie') ?? '')?.[1] ?? assert.fail('no session');
  }
  async function visit(path: string, headers: Record<string, string>): Promise<void> {
    const response = await fetch(url + path, { headers, redirect: 'manual' });
    await response.text();
    assert.equal(response.status, 200);
  }
  const [cookie, token] = [await logIn(), await logIn()];
  await visit(`/inbox?key=${QUERY_TOKEN}`, { cookie: `session=${cookie}` });
  await visit('/api/me', { authorization: `Bearer ${token}` });
  for (let stranger = 0; stranger < 10; stranger++) await visit('/', { cookie: `visitor=${stranger}` });
  const credentials = [cookie, token, QUERY_TOKEN];

  await app.commit(MEMBERS_APP.replace('IS_BROKEN = false', 'IS_BROKEN = true'));
  const ended = new AbortController();
  const deploying = idunn('up', target).finally(() => ended.abort());
  const leaks = new Set<string>();
  let searchesOfCopy = 0;
  while (!ended.signal.aborted) {
    const wasRunning = await app.isCopyRunning();
    for (const file of await filesWith(fleet, credentials)) leaks.add(file);
    if (wasRunning && (await app.isCopyRunning())) searchesOfCopy++;
  }
  const said = (await deploying).replace(/\s+/g, ' ');
  assert.match(
    said,
    /fails behind the login, where the live version works: (?:GET \/(?:inbox|api\/me) answered 500[,.] ){2}/,
  );
  assert.match(said, /no such column: for \S+ with \[(?:"session=\*\*\*",null|null,"\*\*\*")\]/);
  assert.ok(searchesOfCopy > 0, 'no search saw the running copy');
  await visit('/inbox', { cookie: `session=${cookie}` });

  // With `--json`, a command prints the answer of the API.
  for (const command of ['status', 'history', 'logs']) await idunn(command, target, '--json');
  assert.match(await idunn('inspect', /tx-\w+/.exec(said)?.[0] ?? '', '--json'), /"isLoggedIn": ?true/);
  await idunn('logs', target, '--access');
  await idunn('logs', target, '--process', 'rehearsal');

  await app.commit(`${MEMBERS_APP}// Mended.\n`);
  assert.match((await idunn('up', target)).replace(/\s+/g, ' '), /tried 2 pages behind a login/);
  assert.deepEqual([...leaks, ...(await filesWith(fleet, credentials))], []);
  assert.deepEqual(
    outputs.filter((output) => credentials.some((one) => output.includes(one))),
    [],
  );
}
