import { spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { addAttended } from './attended.ts';
import type { Fleet, Ran } from './fleet.ts';
import { until } from './until.ts';

const NODE = realpathSync(process.execPath);

/** Prints every secret that it has, and answers their digests. */
const SERVER = `import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
const { DATABASE_URL, VAULT_PASSWORD, CREDENTIALS_DIRECTORY, FAIL } = process.env;
const has = {
  variable: DATABASE_URL,
  command: VAULT_PASSWORD,
  slot: readFileSync(process.argv[3], 'utf8'),
  directory: readFileSync(CREDENTIALS_DIRECTORY + '/api-key', 'utf8'),
};
for (const [way, value] of Object.entries(has)) console.log(way + ' is ' + value);
console.log(JSON.stringify(process.env));
if (FAIL === 'start') throw new Error('cannot reach ' + DATABASE_URL);
const digests = Object.entries(has).map(([way, value]) => [way, createHash('sha256').update(value).digest('hex')]);
createServer((_, response) => response.end(JSON.stringify({ pid: process.pid, ...Object.fromEntries(digests) })))
  .listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** Good only where it has the variable that the program has. */
const PROBE = `import { createHash } from 'node:crypto';
console.log('probing with ' + process.env.DATABASE_URL);
const { variable } = await (await fetch('http://127.0.0.1:' + process.argv[2])).json();
process.exit(variable === createHash('sha256').update(process.env.DATABASE_URL).digest('hex') ? 0 : 1);
`;

const BUILD = `console.log('fetching with ' + process.env.NPM_TOKEN);
console.error(JSON.stringify(process.env));
process.exit(process.env.NPM_TOKEN === undefined || process.env.FAIL === 'build' ? 1 : 0);
`;

/** Stands in for the command of a vault, which wants a token of its own. */
const VAULT = `import { readFileSync } from 'node:fs';
const value = readFileSync(process.argv[2], 'utf8');
console.error('opening ' + value + ' with ' + process.env.VAULT_TOKEN);
if (process.env.VAULT_TOKEN === undefined) process.exit(4);
console.log(value);
`;

const BY_COMMAND = `kind = "command"
argv = ["node", "probe.mjs", "{endpoint-port}"]
route_path = "/"
timeout_ms = 10000`;

const STATE = `[state]
schema = "teller/1"
store = [{ id = "files", kind = "files", path = "files" }]
`;

export const digestOf = (value: string): string => createHash('sha256').update(value).digest('hex');
export const freshValue = (): string => `v${randomBytes(18).toString('hex')}`;

/** What the teller says that it has: its pid, and the digest of the value that came each way. */
export type SecretReport = { readonly pid: number } & Readonly<
  Record<'variable' | 'command' | 'slot' | 'directory', string>
>;

/** The target `teller`: an unmodified program that takes secrets in every way, and prints them all. */
export interface SecretService {
  /** The operator's own files: the secret `api-key`, and what the vault's command prints. */
  readonly sources: { readonly file: string; readonly vault: string };
  readonly binding: string;
  /** `null` while nothing answers. */
  readonly told: () => Promise<SecretReport | null>;
  /** Ends the fleet and empties its runtime directory, as a reboot does. */
  wipeRuntime(): Promise<void>;
}

/** A gated one has state and is rehearsed; an overlapping one is probed by a command. */
export async function addSecretService(fleet: Fleet, start: 'gated' | 'overlapping'): Promise<SecretService> {
  const gated = (text: string): string => (start === 'gated' ? text : '');
  const port = Number(new URL(fleet.url).port) + 18;
  const own = join(fleet.work, 'operator');
  const sources = { file: join(own, 'api-key'), vault: join(own, 'vault') };
  await mkdir(own, { mode: 0o700 });
  await mkdir(join(fleet.work, 'teller-state'));
  await writeFile(join(own, 'vault.mjs'), VAULT);
  await addAttended(fleet, {
    target: 'teller',
    files: { 'server.mjs': SERVER, 'probe.mjs': PROBE, 'build.mjs': BUILD },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}", "{secret-file:tls.key}"${gated(', "{state-root}"')}]
required_environment = ["DATABASE_URL", "VAULT_PASSWORD", "CREDENTIALS_DIRECTORY", "FAIL"]
secrets = ["tls.key", "api-key"]
protocol = "http"
routed = true`,
    health: start === 'gated' ? 'kind = "http"\npath = "/"' : BY_COMMAND,
    recipe: `
[runner.build]
programs = ["node"]
environment = ["NPM_TOKEN", "FAIL"]

[[step]]
id = "fetch"
profile = "build"
argv = ["node", "teller/build.mjs"]

${gated(STATE)}`,
    interpreter: { name: 'node', path: NODE },
    port,
    binding: `
${gated(`[state]\nroot = "${join(fleet.work, 'teller-state')}"`)}

[runner.build]
kind = "host-native"
allowed_programs = { node = "${NODE}" }
environment = { NPM_TOKEN = { secret = "NPM_TOKEN" }, FAIL = "no build" }

[environment]
DATABASE_URL = { secret = "DATABASE_URL" }
VAULT_PASSWORD = { secret = "password" }
CREDENTIALS_DIRECTORY = "{secret-directory}"
FAIL = "no start"

[secret."tls.key"]
stored = true

[secret.api-key]
file = "${sources.file}"

[secret.password]
command = ["${NODE}", "${join(own, 'vault.mjs')}", "${sources.vault}"]
environment = { VAULT_TOKEN = { secret = "VAULT_TOKEN" } }
`,
  });
  return {
    sources,
    binding: join(fleet.directory, 'bindings/teller.toml'),
    async wipeRuntime() {
      await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
      for (const name of await readdir(fleet.runtime)) await rm(join(fleet.runtime, name), { recursive: true });
    },
    told: () =>
      fetch(`http://127.0.0.1:${port}`)
        .then(async (answer) => (answer.ok ? ((await answer.json()) as SecretReport) : null))
        .catch(() => null),
  };
}

/** Waits until the teller has a spare, minted beside the process that runs now. Answers the latter. */
export async function spareOf(fleet: Fleet): Promise<string> {
  const look = async (): Promise<string> => {
    const status = await fleet.client.status();
    const running = status.ok ? status.value.targets.find(({ target }) => target === 'teller')?.admitted : null;
    using records = new DatabaseSync(join(fleet.work, 'state/records.sqlite'), { readOnly: true });
    const row = records.prepare("SELECT value FROM record WHERE kind = 'continuity' AND id = 'teller'").get();
    const { spare } = JSON.parse(String(row?.['value'] ?? '{}')) as { spare?: { activation: string; beside: string } };
    if (!spare || spare.beside !== running?.activation) return '';
    const minted = existsSync(join(fleet.runtime, 'own', digestOf(spare.activation).slice(0, 16), 'launch.json'));
    return minted ? spare.beside : '';
  };
  return until(look, (running) => running !== '');
}

/** Runs the command with something on its standard input. */
export async function piped(fleet: Fleet, input: string, ...words: readonly string[]): Promise<Ran> {
  const child = spawn(process.execPath, [fleet.command, '--fleet', fleet.directory, ...words]);
  child.stdin.on('error', () => undefined).end(input);
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  return { code: code as number, out, err };
}
