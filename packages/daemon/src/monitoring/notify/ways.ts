import type { ChildProcess } from 'node:child_process';
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { NotifierFile } from '@idunn/config';
import { runToEnd } from '@idunn/kernel/programs';
import { explained } from './address.ts';
import type { IncidentNotice } from './message.ts';
import type { NotifyChannel } from './notifier.ts';
import { readToken } from './secret-file.ts';
import { readSigningKey, webhookHeaders } from './signing.ts';

/** How long one delivery may take. */
export const PATIENCE_MS = 30_000;

export interface WayDeps {
  /** The wall clock, because the receiver compares the timestamp with its own clock. */
  readonly wallMs: () => number;
  /** The user who must own the secret files. */
  readonly uid: number;
}

/** Creates the channel for one `[[notify]]` of fleet.toml. `patienceMs` limits one whole delivery. */
export function wayOf(
  file: NotifierFile,
  deps: WayDeps,
  patienceMs = PATIENCE_MS,
): NotifyChannel<IncidentNotice, string> {
  const { id, webhook, command } = file;
  return {
    id,
    deliver: (notice, over) => {
      const limit = AbortSignal.any([over, AbortSignal.timeout(patienceMs)]);
      const body = JSON.stringify(notice);
      return webhook === undefined
        ? run(command ?? [], body, limit)
        : post(new URL(webhook), file, `${notice.incident}-${notice.state}`, body, deps, limit);
    },
  };
}

/** Rereads the token and the secret for each delivery, and never logs them. Sends nothing if either is unreadable. */
async function post(
  url: URL,
  { token_file, secret_file }: NotifierFile,
  id: string,
  body: string,
  { wallMs, uid }: WayDeps,
  signal: AbortSignal,
): Promise<string> {
  const token = token_file === undefined ? null : await readToken(token_file, uid);
  const key = secret_file === undefined ? null : await readSigningKey(secret_file, uid);
  for (const read of [token, key]) if (read?.ok === false) throw new Error(read.refusal.reason);
  const signed = webhookHeaders({ id, timestampS: Math.floor(wallMs() / 1_000), body }, key?.ok ? key.value : null);
  const request = url.protocol === 'https:' ? requestHttps : requestHttp;
  return new Promise<string>((resolve, reject) => {
    const headers = {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
      ...signed,
      ...(token?.ok ? { authorization: `Bearer ${token.value}` } : {}),
    };
    const outgoing = request(url, { method: 'POST', headers, agent: false, signal }, (answer) => {
      // Only the status matters, and the body may never end.
      answer.destroy();
      const { statusCode = 0 } = answer;
      if (statusCode >= 200 && statusCode < 300) resolve(`HTTP ${statusCode}`);
      else reject(new Error(`the webhook answered ${statusCode}`));
    });
    outgoing.on('error', (error) =>
      reject(signal.aborted ? new Error('the webhook did not answer in time') : explained(error)),
    );
    outgoing.end(body);
  });
}

/**
 * Runs a notifier in its own process group, with the notice on standard input and only PATH in its environment. A
 * failure or timeout kills the whole group, so that retries do not pile up processes.
 */
async function run(argv: readonly string[], body: string, limit: AbortSignal): Promise<string> {
  const [program = '', ...words] = argv;
  const { error, code, signal } = await runToEnd(program, words, {
    env: { PATH: '/usr/local/bin:/usr/bin:/bin' },
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
    input: body,
    signal: limit,
    kill: endGroup,
    onSpawn(child) {
      child.on('exit', (exitCode) => {
        if (exitCode !== 0) endGroup(child);
      });
    },
  });
  if (error === null) return 'the command ended with 0';
  throw error.errno === undefined ? new Error(`the command ended with ${signal ?? code}`) : error;
}

/** Kills the child's process group. The group's id cannot be reused while any process in it lives. */
function endGroup({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The group is already empty.
  }
}
