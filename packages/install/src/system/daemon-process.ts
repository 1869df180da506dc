import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type Answer, answered, declined, type Problem } from '@idunn/client';
import { SMALL_HEAP } from '@idunn/kernel';

/** Without this flag, V8 lets each thread's young generation grow to 48 MB before it collects garbage. */
const YOUNG_SPACE = '--max-semi-space-size=2';
/** Without this flag, V8 lets the old generation grow to four times what is in use, as in a row of deployments. */
const OLD_SPACE = '--heap-growing-percent=50';
/** The daemon mostly waits, so V8's top-tier optimising compiler would cost more memory and time than it saves. */
const NO_TOP_TIER = '--max-opt=2';

/** The daemon is a separate program, found through its package. The CLI never imports it. */
const daemonArgs = (fleet: string): string[] => [
  YOUNG_SPACE,
  OLD_SPACE,
  NO_TOP_TIER,
  ...process.execArgv,
  fileURLToPath(import.meta.resolve('@idunn/daemon/main')),
  '--fleet',
  fleet,
];

/** Runs the daemon in this terminal, where signals reach it through the process group. Returns its exit code. */
export function startForeground(fleet: string, command: string | null): Promise<number> {
  const child = spawn(
    command ?? process.execPath,
    command === null ? daemonArgs(fleet) : ['--fleet', fleet, 'daemon'],
    {
      stdio: 'inherit',
      env: { ...SMALL_HEAP, ...process.env },
    },
  );
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.on('SIGTERM', forward);
  // Ctrl-C reaches the daemon directly. This process only has to outlive it.
  process.on('SIGINT', () => undefined);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

/** Replaces this process with the daemon, so that the daemon is its unit's main process. */
export function becomeDaemon(fleet: string): never {
  const argv = [process.execPath, ...daemonArgs(fleet), '--systemd'];
  process.execve?.(process.execPath, argv, { ...SMALL_HEAP, ...process.env });
  throw new TypeError('this Node cannot become another program');
}

const SHOWN_LINES = 20;

/**
 * The variables that the daemon keeps: where its programs and directories are, and how Node reaches the network. Other
 * shell variables may hold tokens.
 */
export const KEPT_VARIABLES = [
  ...'PATH HOME TMPDIR TZ LANG XDG_STATE_HOME XDG_RUNTIME_DIR XDG_CACHE_HOME XDG_CONFIG_HOME DOCKER_CONFIG'.split(' '),
  ...'NODE_OPTIONS NODE_COMPILE_CACHE NODE_EXTRA_CA_CERTS NODE_USE_SYSTEM_CA NODE_USE_ENV_PROXY'.split(' '),
  ...'SSL_CERT_FILE SSL_CERT_DIR HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy'.split(' '),
  ...'CONDA_CHANNEL_ALIAS NPM_CONFIG_REGISTRY npm_config_registry'.split(' '),
];

/**
 * Starts the daemon in the background. Resolves once it serves, or else with its refusal or the last lines of its
 * output.
 */
export async function startDetached(
  fleet: string,
  logs: string,
  variable: (name: string) => string | undefined,
): Promise<Answer<'started'>> {
  // The releases may be stored next to the logs, so other users must be able to traverse the parent directory.
  mkdirSync(dirname(logs), { recursive: true, mode: 0o755 });
  mkdirSync(logs, { recursive: true, mode: 0o700 });
  const output = join(logs, 'daemon.out');
  const descriptor = openSync(output, 'a', 0o600);
  const before = statSync(output).size;
  const child = spawn(process.execPath, [...daemonArgs(fleet), '--ready-descriptor', '3'], {
    detached: true,
    env: { ...SMALL_HEAP, ...Object.fromEntries(KEPT_VARIABLES.map((name) => [name, variable(name)])) },
    stdio: ['ignore', descriptor, descriptor, 'pipe'],
  });
  closeSync(descriptor);
  const said = await firstWord(child.stdio[3] as Readable);
  child.unref();
  if (said === 'ready') return answered('started');
  if (said.startsWith('{')) return { ok: false, refusal: (JSON.parse(said) as Problem).refusal };
  const lines = readFileSync(output).subarray(before).toString('utf8').trimEnd().split('\n').slice(-SHOWN_LINES);
  const answer = declined(
    'daemon-start-failed',
    `the daemon of ${fleet} ended before it could answer`,
    `Fix the cause shown in its last lines and run idunn daemon again; ${output} and daemon.log beside it have the ` +
      'rest.',
  );
  return answer.ok ? answer : { ok: false, refusal: { ...answer.refusal, detail: { lastOutput: lines } } };
}

/**
 * Reads what the daemon writes to its pipe before closing it: `ready` or its refusal. The daemon's exit also closes the
 * pipe, so this always ends.
 */
async function firstWord(pipe: Readable): Promise<string> {
  let text = '';
  pipe.setEncoding('utf8');
  for await (const chunk of pipe as AsyncIterable<string>) text += chunk;
  return text.trim();
}
