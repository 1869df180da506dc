import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import type { Scope } from './fleet.ts';
import { until } from './until.ts';

const run = promisify(execFile);
const PLACES = [join(import.meta.dirname, '../../../node_modules/.cache/gitea/bin')].concat(
  (process.env['PATH'] ?? '').split(delimiter),
);
export const GITEA = PLACES.flatMap((place) => [join(place, 'forgejo'), join(place, 'gitea')]).find(existsSync) ?? '';

export const NO_GITEA = GITEA === '' && 'neither forgejo nor gitea is on PATH, and micromamba brought none';

export interface Gitea {
  /** The origin of `acme/shop`, which is private and empty. */
  readonly origin: string;
  readonly certificate: string;
  /** May write repositories, and nothing else. */
  readonly token: string;
  /** Calls the API below the repository. */
  api<T>(method: string, path: string, body?: unknown): Promise<T>;
  push(repository: string, branch?: string): Promise<unknown>;
}

/** Starts a real forge on a loopback port, with HTTPS under a certificate of its own. */
export async function startGitea(t: Scope, port: number): Promise<Gitea> {
  const work = await mkdtemp('/tmp/idunn-gitea-');
  const [certificate, key, url] = [`${work}.pem`, join(work, 'key.pem'), `https://127.0.0.1:${port}`];
  const pair = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key, '-out', certificate];
  await run('openssl', ['req', '-x509', ...pair, '-subj', '/CN=forge', '-addext', 'subjectAltName=IP:127.0.0.1']);
  await mkdir(join(work, 'custom/conf'), { recursive: true });
  await writeFile(
    join(work, 'custom/conf/app.ini'),
    `[server]
PROTOCOL = https
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = ${url}/
CERT_FILE = ${certificate}
KEY_FILE = ${key}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
`,
  );
  // A forge refuses to run as root.
  const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : null;
  if (nobody !== null) await run('chown', ['-R', `${nobody.uid}:${nobody.gid}`, work]);
  const options = { ...nobody, cwd: work, env: { PATH: '/usr/bin:/bin', HOME: work, GITEA_WORK_DIR: work } };
  const gitea = async (words: string): Promise<string> => (await run(GITEA, words.split(' '), options)).stdout;
  await gitea('migrate');
  await gitea('admin user create --username acme --random-password --email a@example.org --must-change-password=false');
  const tokenFor = async (scope: string): Promise<string> => {
    const output = await gitea(`admin user generate-access-token -u acme -t ${scope} --scopes ${scope} --raw`);
    return output.trim().split('\n').at(-1) ?? '';
  };
  const [admin, token] = [await tokenFor('all'), await tokenFor('write:repository')];
  const server = spawn(GITEA, ['web'], { ...options, stdio: 'ignore' });
  const ended = once(server, 'exit');
  t.after(async () => {
    server.kill('SIGKILL');
    await ended;
    for (const path of [work, certificate]) await rm(path, { recursive: true, force: true, maxRetries: 3 });
  });

  async function call<T>(method: string, path: string, body?: unknown): Promise<T> {
    const sent = ['-X', method, ...(body === undefined ? [] : ['--json', JSON.stringify(body)])];
    const trusted = ['--noproxy', '*', '--cacert', certificate, '-H', `Authorization: token ${admin}`];
    const { stdout } = await run('curl', ['-sS', '--fail-with-body', ...trusted, ...sent, `${url}/api/v1${path}`]);
    return JSON.parse(stdout || 'null') as T;
  }
  await until(() => call('GET', '/version').catch(() => null), Boolean, { againMs: 250 });
  await call('POST', '/user/repos', { name: 'shop', private: true });
  const origin = `${url}/acme/shop.git`;
  const env = { PATH: process.env['PATH'], GIT_SSL_CAINFO: certificate };
  return {
    origin,
    certificate,
    token,
    api: (method, path, body) => call(method, `/repos/acme/shop${path}`, body),
    push: (repository, branch = 'main') =>
      run('git', ['-C', repository, 'push', origin.replace('//', `//acme:${admin}@`), `HEAD:refs/heads/${branch}`], {
        env,
      }),
  };
}
