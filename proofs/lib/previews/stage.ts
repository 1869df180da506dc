// The proof's fleet, with both apps in production. A developer's clone of each pushes to a bare origin.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync, readFileSync, realpathSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createSecureContext, type SecureContext } from 'node:tls';
import { promisify } from 'node:util';
import type { PreviewList } from '@idunn/client';
import { commitAll, git } from '../../../scripts/lib/ghostlight-source.mjs';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { type About, APPS, type App, sourceOf } from './apps.ts';

export const [PSQL] = globSync('/usr/lib/postgresql/*/bin/psql');
export const NODE = realpathSync(process.execPath);
/** No wait ends by this on a machine that works, however busy it is. */
export const PATIENT = { limitMs: 900_000, againMs: 100 };
const FIRST_PORT = Number(process.env['IDUNN_FIRST_PORT'] ?? 29_400);
export const PORTS = { https: FIRST_PORT, postgres: FIRST_PORT + 1, redis: FIRST_PORT + 2 };
export const run = promisify(execFile);

export interface Stage {
  readonly fleet: Fleet;
  /** Every row, upload and log line of production has it. */
  readonly marker: string;
  readonly trust: SecureContext;
  daemonPid: number;
}

export interface Site {
  readonly host: string;
  readonly auth?: string;
}

export const productionOf = (app: App): Site => ({ host: `${app}.example.org` });
export const bindingFileOf = ({ directory }: Fleet, target: string): string =>
  join(directory, `bindings/${target}.toml`);
export const cloneOf = ({ work }: Fleet, app: App): string => join(work, `git/${app}`);

export async function idunn(fleet: Fleet, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  if (code !== 0) throw new Error(`idunn ${words.join(' ')} exited with ${code}: ${out}${err}`);
  return out;
}

/** What `idunn preview list --json` prints, without a process for each look. */
export async function previewsOf(fleet: Fleet, app: App): Promise<PreviewList> {
  const listed = await fleet.client.previews(app);
  if (!listed.ok) throw new Error(listed.refusal.reason);
  return listed.value;
}

/** One request on a new connection, with its certificate checked. Rejects unless the answer is 200. */
export function ask({ trust }: Stage, { host, auth }: Site, path: string, body?: object): Promise<string> {
  const place = { host: '127.0.0.1', port: PORTS.https, servername: host, headers: { Host: host }, auth, path };
  const how = { method: body ? 'POST' : 'GET', agent: false, secureContext: trust };
  return new Promise((resolve, reject) => {
    request({ ...place, ...how, signal: AbortSignal.timeout(180_000) }, (answer) => {
      const end = (said: string): void =>
        answer.statusCode === 200 ? resolve(said) : reject(new Error(`${host} answered ${answer.statusCode}: ${said}`));
      text(answer).then(end, reject);
    })
      .once('error', reject)
      .end(body && JSON.stringify(body));
  });
}

export const about = async (stage: Stage, site: Site): Promise<About> =>
  JSON.parse(await ask(stage, site, '/about')) as About;

export async function commitFiles(clone: string, files: Readonly<Record<string, string>>): Promise<string> {
  await mkdir(join(clone, 'app'), { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeFile(join(clone, name), content);
  return commitAll(clone, 'A change');
}

export async function makeStage(scope: Scope): Promise<Stage> {
  const fleet = await makeFleet(scope);
  const file = join(fleet.directory, 'fleet.toml');
  const ports = `[ports]\nfrom = ${FIRST_PORT + 10}\nto = ${FIRST_PORT + 199}\n`;
  await writeFile(file, (await readFile(file, 'utf8')).replace(/\[ports\][^]*/, ports));
  await rm(bindingFileOf(fleet, 'ghostlight'));
  const ca = await Promise.all(['example.org', 'previews.example'].map((domain) => makeWildcard(fleet, domain)));
  for (const app of APPS) await addApp(fleet, app);
  const daemonPid = await fleet.daemon();
  for (const server of ['postgres', 'redis'] as const)
    await idunn(fleet, 'add', server, '--to', 'till', '--port', String(PORTS[server]));
  for (const app of APPS) {
    const secrets = join(fleet.work, 'git/secrets.env');
    await writeFile(secrets, `API_KEY=${randomBytes(16).toString('hex')}\n`, { mode: 0o600 });
    await idunn(fleet, 'secret', 'import', app, secrets);
    await idunn(fleet, 'up', app);
  }
  return { fleet, daemonPid, marker: `person${randomBytes(8).toString('hex')}`, trust: createSecureContext({ ca }) };
}

export const pemFilesOf = ({ directory }: Fleet, domain: string): { certificate: string; key: string } => ({
  certificate: join(directory, `${domain}.crt`),
  key: join(directory, `${domain}.key`),
});

async function makeWildcard(fleet: Fleet, domain: string): Promise<string> {
  const { certificate, key } = pemFilesOf(fleet, domain);
  const kind = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90'.split(' ');
  const names = ['-subj', `/CN=*.${domain}`, '-addext', `subjectAltName=DNS:*.${domain}`];
  await run('openssl', [...kind, ...names, '-keyout', key, '-out', certificate]);
  return readFileSync(certificate, 'utf8');
}

const OWN = {
  till: { user: 'irc', state: 'transition = "migrate"\noverlap = true', environment: `PSQL = "${PSQL}"` },
  pad: { user: 'list', state: '', environment: 'DATABASE_PATH = "{state-path:db}"\nUPLOADS = "{state-path:uploads}"' },
} as const;

async function addApp(fleet: Fleet, app: App): Promise<void> {
  const [clone, root] = [cloneOf(fleet, app), join(fleet.directory, `data/${app}`)];
  for (const directory of [clone, root]) await mkdir(directory, { recursive: true });
  git(clone, 'init', '--quiet', '--initial-branch=main');
  git(clone, 'init', '--quiet', '--initial-branch=main', '--bare', `${clone}.git`);
  git(clone, 'remote', 'add', 'origin', `${clone}.git`);
  const first = await commitFiles(clone, sourceOf(app));
  git(clone, 'push', '--quiet', 'origin', 'main');
  const [own, wildcard] = [pemFilesOf(fleet, 'example.org'), pemFilesOf(fleet, 'previews.example')];
  const binding = `schema = "idunn.binding/v1"
target = "${app}"
[source]
origin = "${clone}.git"
ref = "refs/heads/main"
minimum_revision = "${first}"
recipe = "recipe.toml"
poll = "1s"
[runner.build]
kind = "host-native"
allowed_programs = { node = "${NODE}" }
environment = { PATH = "${dirname(NODE)}:/usr/bin:/bin" }
[interpreter.node]
path = "${NODE}"
[workload]
user = "${OWN[app].user}"
[state]
root = "${root}"
${OWN[app].state}
[environment]
PORT = "{endpoint-port}"
API_KEY = { secret = "API_KEY" }
${OWN[app].environment}
[endpoint]
[route]
listen = { host = "127.0.0.1", port = ${PORTS.https} }
names = ["${productionOf(app).host}"]
tls = { certificate = "${own.certificate}", key = "${own.key}" }
[previews]
domain = "previews.example"
certificate = "${wildcard.certificate}"
key = "${wildcard.key}"
branches = ["*"]
max = 10
sleep_after = "5s"
data = "copy"
uploads = ${app === 'pad'}
neutralise = [{ what = "phones", statement = "UPDATE people SET phone = 'none'" }]
scrub = ["node", "main.mjs", "scrub"]
`;
  await writeFile(bindingFileOf(fleet, app), binding);
}
