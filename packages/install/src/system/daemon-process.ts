import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type Answer, answered, declined, type Problem } from '@idunn/client';
import { SMALL_HEAP } from '@idunn/kernel';

/** Without it V8 lets young objects of each thread take 48 MB before it looks for garbage. */
const YOUNG_SPACE = '--max-semi-space-size=2';
/** The daemon mostly waits: V8's last optimising compiler would cost it more memory and time than it saves. */
const NO_TOP_TIER = '--max-opt=2';

/** The daemon is a program of its own, found through its package; the command never imports it. */
const daemonArgs = (fleet: string): string[] => [
  YOUNG_SPACE,
  NO_TOP_TIER,
  ...process.execArgv,
  fileURLToPath(import.meta.resolve('@idunn/daemon/main')),
  '--fleet',
  fleet,
];

/** Runs the daemon in this terminal; signals reach it through the process group. Answers its exit code. */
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
  // Ctrl-C reaches the daemon by itself; we only must not end before it.
  process.on('SIGINT', () => undefined);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

/** Becomes the daemon, so that it is the main process of its unit. */
export function becomeDaemon(fleet: string): never {
  const argv = [process.execPath, ...daemonArgs(fleet), '--systemd'];
  process.execve?.(process.execPath, argv, { ...SMALL_HEAP, ...process.env });
  throw new TypeError('this Node cannot become another program');
}

const SHOWN_LINES = 20;

/** Where its programs and directories are, and how Node reaches the network. A shell holds tokens beside these. */
export const KEPT_VARIABLES = [
  ...'PATH HOME TMPDIR TZ LANG XDG_STATE_HOME XDG_RUNTIME_DIR XDG_CACHE_HOME XDG_CONFIG_HOME DOCKER_CONFIG'.split(' '),
  ...'NODE_OPTIONS NODE_COMPILE_CACHE NODE_EXTRA_CA_CERTS NODE_USE_SYSTEM_CA NODE_USE_ENV_PROXY'.split(' '),
  ...'SSL_CERT_FILE SSL_CERT_DIR HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy'.split(' '),
];

/**
 * Starts the daemon in the background; answers when it serves, with its refusal, or with the last lines of its
 * output.
 */
export async function startDetached(
  fleet: string,
  logs: string,
  variable: (name: string) => string | undefined,
): Promise<Answer<'started'>> {
  // The releases may lie beside the logs, and other users must pass through to them.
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
 * What the daemon writes to its pipe before it closes it: `ready` or its refusal. Its death closes the pipe too, so
 * this ends.
 */
async function firstWord(pipe: Readable): Promise<string> {
  let text = '';
  pipe.setEncoding('utf8');
  for await (const chunk of pipe as AsyncIterable<string>) text += chunk;
  return text.trim();
}
