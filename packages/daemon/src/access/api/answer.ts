import type { ServerResponse } from 'node:http';
import { API_HEADER, API_VERSION, type DeepReadonly, type Problem } from '@idunn/client';
import { type Code, type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { FastifyReply } from 'fastify';
import type { z } from 'zod';

export function send<T>(reply: FastifyReply, outcome: Outcome<T>): FastifyReply {
  void reply.header(API_HEADER, API_VERSION);
  if (outcome.ok) return reply.code(200).send(outcome.value);
  return reply.code(statusOf(outcome.refusal.code)).send(problemOf(outcome.refusal));
}

/** Answers with the head of a stream of server-sent events; the caller writes the rest. */
export function beginEvents(reply: FastifyReply): ServerResponse {
  reply.hijack();
  reply.raw.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    'x-accel-buffering': 'no',
    [API_HEADER]: String(API_VERSION),
  });
  reply.raw.flushHeaders();
  return reply.raw;
}

/** Refuses a malformed request. */
export const invalid = (reply: FastifyReply, why = 'the request cannot be read'): FastifyReply =>
  send(reply, refused(refusal('request-invalid', why)));

export const problemOf = (why: Refusal): DeepReadonly<Problem> => ({ schema: 'idunn.refusal/v1', refusal: why });

function statusOf(code: Code): number {
  if (code.endsWith('-unknown') || code === 'log-absent') return 404;
  if (code.startsWith('login-')) return code === 'login-throttled' ? 429 : 401;
  if (['role-insufficient', 'page-origin-refused', 'operator-only'].includes(code)) return 403;
  return code === 'request-invalid' ? 400 : code === 'daemon-failed' ? 500 : 422;
}

/** The body as its schema reads it, or a refusal that names every fault. */
export function readBody<T>(schema: z.ZodType<T>, body: unknown): Outcome<T> {
  const parsed = schema.safeParse(body);
  if (parsed.success) return { ok: true, value: parsed.data };
  const faults = parsed.error.issues.map((issue) => `${issue.path.join('.') || MARKS.wholeBody}: ${issue.message}`);
  return { ok: false, refusal: refusal('request-invalid', faults.join('; '), { detail: faults }) };
}

/** Validates a URL's query. Each error message of the schema describes its parameter. */
export function readQuery<T>(schema: z.ZodType<T>, query: unknown): Outcome<T> {
  const parsed = schema.safeParse(query);
  if (parsed.success) return { ok: true, value: parsed.data };
  const faults = new Set(parsed.error.issues.map(({ path, message }) => `${path.join('.')} is ${message}`));
  return refused(refusal('request-invalid', [...faults].join('; ')));
}
