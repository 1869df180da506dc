// Posts a commit status to a forge such as GitHub or GitLab, and interprets the answer.

import { readFile } from 'node:fs/promises';
import { type IncomingHttpHeaders, type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { getCACertificates } from 'node:tls';
import { type Binding, forgeOf } from '@idunn/config';
import type { CommitReport } from './forge.ts';

/** GitHub's limit for a description, and GitLab's for a link. The other forges take more. */
const LIMITS = { description: 140, url: 255, answer: 8_192 } as const;
const GITLAB_STATES = { pending: 'running', success: 'success', failure: 'failed' } as const;
/** GitHub asks for this wait after a rate limit that names no time. */
const THROTTLED_MS = 60_000;
const WAIT_LIMIT_MS = 3_600_000;

export interface CommitStatus extends Pick<CommitReport, 'commit' | 'state' | 'url'> {
  readonly context: string;
  readonly description: string;
}

export interface ForgeAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface SendResult {
  /** Only `failed` is tried again. */
  readonly outcome: 'sent' | 'failed' | 'rejected';
  /** Never quotes the forge's answer, which may repeat the token. */
  readonly detail: string;
  /** How long the forge wants no further request. */
  readonly waitMs: number;
}

/** Posts one status. It follows no redirect, which would carry the token elsewhere. */
export async function postStatus(
  binding: Binding,
  token: string,
  { commit, state, url, context, description }: CommitStatus,
  signal: AbortSignal,
): Promise<ForgeAnswer> {
  const { kind, repository } = forgeOf(binding);
  const body = {
    state: kind === 'gitlab' ? GITLAB_STATES[state] : state,
    context,
    description: description.slice(0, LIMITS.description),
    ...(url !== null && url.length <= LIMITS.url && { target_url: url }),
  };

  const { ca_file: caFile } = binding.source;
  const ca = [...getCACertificates(), ...getCACertificates('system'), ...(caFile ? [await readFile(caFile)] : [])];
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'user-agent': 'Idunn' };
  const request = repository?.startsWith('https:') ? requestHttps : requestHttp;
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${repository}/statuses/${commit}`, { method: 'POST', headers, agent: false, ca, signal }, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });

  let text = '';
  for await (const chunk of answer.setEncoding('utf8')) if ((text += chunk).length > LIMITS.answer) break;
  return { status: answer.statusCode ?? 0, headers: answer.headers, body: text };
}

export function judgeAnswer({ status, headers, body }: ForgeAnswer, nowMs: number): SendResult {
  // GitHub's headers begin with `x-`, and GitLab's do not. Both give the reset in seconds since 1970.
  const limit = (name: string): number => Number(headers[`x-ratelimit-${name}`] ?? headers[`ratelimit-${name}`]);
  const after = headers['retry-after'] ?? '';
  const afterMs = /^\d+$/.test(after) ? Number(after) * 1_000 : Date.parse(after) - nowMs;
  const resetMs = limit('remaining') === 0 ? limit('reset') * 1_000 - nowMs : 0;
  const waitMs = Math.min(Math.max(0, afterMs || 0, resetMs || 0), WAIT_LIMIT_MS);

  const detail = `HTTP ${status}`;
  // GitLab refuses to set the state that a status already has.
  const isSet = (status >= 200 && status < 300) || (status === 400 && body.includes('Cannot transition status'));
  if (isSet) return { outcome: 'sent', detail, waitMs };
  if (status === 429 || (status === 403 && (waitMs > 0 || /rate limit/i.test(body)))) {
    return { outcome: 'failed', detail: `${detail}, a rate limit`, waitMs: waitMs || THROTTLED_MS };
  }
  // GitLab answers 409 while it sets another status of the commit.
  return { outcome: status >= 500 || status === 408 || status === 409 ? 'failed' : 'rejected', detail, waitMs };
}
