import type { Answer, Problem, RefusalAnswer } from '@idunn/client';
import { EventStreamParser } from '@idunn/client/event-stream';
import { useEffect, useState } from 'react';
import { after, nextTask } from './clock.ts';
import { noteRefusal, withKey } from './login/key.ts';

const RETRY_FIRST_MS = 250;
const RETRY_LIMIT_MS = 3_000;
/**
 * A message longer than this is handled in its own task, because a large fleet's first messages arrive in one chunk.
 */
const LONG_MESSAGE_CHARACTERS = 20_000;

const unreachable = (reason: string): RefusalAnswer => ({
  code: 'daemon-unreachable',
  reason,
  remedy: 'Run `idunn doctor`. If you came over SSH, check that the connection still stands.',
});

let relayedHost: string | null = null;

/**
 * The ssh address by which the relay of `idunn open` reaches the server. It comes from a header of the login's
 * response, and is `null` without a relay.
 */
export const hostOfRelay = (): string | null => relayedHost;

/** Sends every request of the page. Returns the response on success, and a refusal otherwise. */
export async function request(path: string, init: RequestInit = {}): Promise<Answer<Response>> {
  const response = await fetch(path, withKey(init)).catch(() => null);
  if (response === null) return { ok: false, refusal: unreachable('the daemon does not answer') };
  relayedHost = response.headers.get('idunn-ssh-host') ?? relayedHost;
  if (response.ok) return { ok: true, value: response };
  const problem = (await response.json().catch(() => null)) as Partial<Problem> | null;
  if (problem?.refusal !== undefined) noteRefusal(path, problem.refusal);
  return { ok: false, refusal: problem?.refusal ?? unreachable(`the answer has the status ${response.status}`) };
}

async function read<T>(answer: Answer<Response>): Promise<Answer<T>> {
  if (!answer.ok) return answer;
  return answer.value.json().then(
    (value: T) => ({ ok: true, value }),
    () => ({ ok: false, refusal: unreachable('the answer broke off, or is not JSON') }),
  );
}

export const get = async <T>(path: string, signal?: AbortSignal): Promise<Answer<T>> =>
  read(await request(path, { signal: signal ?? null }));

export async function post<T>(path: string, body: unknown, signal?: AbortSignal): Promise<Answer<T>> {
  const headers = { 'content-type': 'application/json' };
  return read(await request(path, { method: 'POST', headers, body: JSON.stringify(body), signal: signal ?? null }));
}

export const postBytes = async <T>(path: string, body: Blob): Promise<Answer<T>> =>
  read(await request(path, { method: 'POST', headers: { 'content-type': 'application/octet-stream' }, body }));

/**
 * The result of a GET; `null` until it arrives, or if `path` is `null`. A new `refreshKey` refetches, and the old
 * result stays meanwhile. A request that does not reach the daemon is repeated.
 */
export function useAnswer<T>(path: string | null, refreshKey?: unknown): Answer<T> | null {
  const [last, setLast] = useState<{ path: string; answer: Answer<T> } | null>(null);
  useEffect(() => {
    if (path === null) return undefined;
    const asking = new AbortController();
    let cancelRetry: (() => void) | undefined;
    const ask = async (): Promise<void> => {
      const answer = await get<T>(path, asking.signal);
      if (asking.signal.aborted) return;
      setLast({ path, answer });
      if (!answer.ok && answer.refusal.code === 'daemon-unreachable')
        cancelRetry = after(RETRY_LIMIT_MS, () => void ask());
    };
    void ask();
    return () => {
      asking.abort();
      cancelRetry?.();
    };
  }, [path, refreshKey]);
  return last?.path === path ? last.answer : null;
}

export type OnMessage<T> = (data: T, event: string) => void;

export interface StreamOptions {
  /** Called when the connection closes or cannot be made. The stream then retries. */
  readonly onLost?: (why: RefusalAnswer) => void;
  /** A connection that is silent for this long counts as lost. */
  readonly silenceLimitMs?: number;
}

/**
 * Follows server-sent events, and resumes after the last id when the connection is lost. Returns `null` once `signal`
 * aborts, or the daemon's refusal.
 */
export async function stream<T>(
  path: string,
  onMessage: OnMessage<T>,
  signal: AbortSignal,
  { onLost, silenceLimitMs }: StreamOptions = {},
): Promise<RefusalAnswer | null> {
  let lastId: string | null = null;
  let retryMs = RETRY_FIRST_MS;
  while (!signal.aborted) {
    const silent = new AbortController();
    const watch = () => (silenceLimitMs === undefined ? undefined : after(silenceLimitMs, () => silent.abort()));
    let unwatch = watch();
    const headers: Record<string, string> = lastId === null ? {} : { 'last-event-id': lastId };
    const answer = await request(path, { headers, signal: AbortSignal.any([signal, silent.signal]) });
    const reader = answer.ok ? answer.value.body?.pipeThrough(new TextDecoderStream()).getReader() : undefined;
    const parser = new EventStreamParser();
    for (;;) {
      const chunk = await reader?.read().catch(() => null);
      unwatch?.();
      if (chunk?.value === undefined) break;
      unwatch = watch();
      for (const { id, event, data } of parser.push(chunk.value)) {
        if (data.length > LONG_MESSAGE_CHARACTERS) await nextTask();
        if (signal.aborted) break;
        onMessage(JSON.parse(data) as T, event);
        lastId = id ?? lastId;
        retryMs = RETRY_FIRST_MS;
      }
    }
    if (signal.aborted) break;
    if (!answer.ok && answer.refusal.code !== 'daemon-unreachable') return answer.refusal;
    if (silent.signal.aborted) onLost?.(unreachable('the daemon has gone silent'));
    else onLost?.(answer.ok ? unreachable('the connection to the daemon has ended') : answer.refusal);
    await new Promise<void>((resolve) => after(retryMs, resolve));
    retryMs = Math.min(retryMs * 2, RETRY_LIMIT_MS);
  }
  return null;
}
