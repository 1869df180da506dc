// Sends requests to the Kubernetes API server, and turns its responses into results or refusals.

import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import type { KubeAnswer, KubeApi, KubeRequest } from './api.ts';

const statusSchema = z.object({
  message: z.string().default(''),
  reason: z.string().default(''),
  details: z
    .object({
      causes: z
        .array(
          z.object({ reason: z.string().default(''), message: z.string().default(''), field: z.string().default('') }),
        )
        .default([]),
    })
    .optional(),
});

/** A field that would be set, and the manager that owns it. */
export interface OwnedField {
  readonly field: string;
  readonly manager: string;
}

/** The result of a request, classified by what the caller can do about it. */
export type Asked =
  | { readonly kind: 'object'; readonly body: unknown }
  | { readonly kind: 'absent' }
  /** The object changed since it was read, or another field manager owns a field that would be set. */
  | { readonly kind: 'conflict'; readonly refusal: Refusal; readonly owned: readonly OwnedField[] }
  /** The resource version or continue token is too old, so read again. */
  | { readonly kind: 'expired' }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/**
 * Sends a request and classifies the result. A lost response is a refusal which states that the outcome is unknown
 * (F8).
 */
export async function ask(api: KubeApi, request: KubeRequest): Promise<Asked> {
  let answer: KubeAnswer;
  try {
    answer = await api.request(request);
  } catch (error) {
    const why = messageOf(error);
    return { kind: 'refused', refusal: refusal('cluster-unreachable', `${api.server} gave no answer: ${why}.`) };
  }
  return classify(request, answer);
}

function classify(request: KubeRequest, { status, body }: KubeAnswer): Asked {
  if (status >= 200 && status < 300) return { kind: 'object', body };
  const parsedStatus = statusSchema.safeParse(body);
  const message =
    parsedStatus.success && parsedStatus.data.message !== '' ? parsedStatus.data.message : `status ${status}`;
  const safeMessage = mayQuote(request, status) ? message : withoutValues(status, parsedStatus.data);
  const what = `${request.method} ${request.path}: ${safeMessage}`;
  switch (status) {
    case 404:
      return { kind: 'absent' };
    case 409: {
      const causes = (parsedStatus.success ? parsedStatus.data.details?.causes : undefined) ?? [];
      const owned = causes.filter(({ reason }) => reason === 'FieldManagerConflict');
      return {
        kind: 'conflict',
        owned: owned.map(({ field, message: cause }) => ({ field, manager: /"([^"]+)"/.exec(cause)?.[1] ?? cause })),
        refusal: refusal(owned.length === 0 ? 'cluster-conflict' : 'field-owned-elsewhere', `${what}.`),
      };
    }
    case 410:
      return { kind: 'expired' };
    case 401:
    case 403:
      return { kind: 'refused', refusal: refusal('cluster-access-refused', `${what}.`) };
    default: {
      const busy = (status === 429 || status >= 500) && !SCHEMA_MISMATCH.test(message);
      return {
        kind: 'refused',
        refusal: refusal(busy ? 'cluster-unreachable' : 'cluster-request-refused', `${what}.`),
      };
    }
  }
}

/** The start of the server's status 500 message for an applied object that does not fit its schema. */
const SCHEMA_MISMATCH = /^failed to (?:create typed patch|convert new) object /;

/** Whether the server's message may be shown. A message about a rejected Secret may contain its values (F30). */
const mayQuote = ({ path }: KubeRequest, status: number): boolean =>
  !/\/secrets(?:\/|$)/.test(path) || [401, 403, 404, 409, 410].includes(status);

/** Describes a failure by its status, reason and field names only, so that no value of a Secret is shown. */
function withoutValues(status: number, statusBody: z.infer<typeof statusSchema> | undefined): string {
  const fields = (statusBody?.details?.causes ?? []).map(({ field }) => field);
  const mismatchedField = SCHEMA_MISMATCH.test(statusBody?.message ?? '')
    ? (/\): (\.[\w.-]+)/.exec(statusBody?.message ?? '')?.[1] ?? '')
    : '';
  return [`status ${status}`, statusBody?.reason ?? '', ...fields, mismatchedField]
    .filter((word) => word !== '')
    .join(', ');
}

/** Parses the result of a read or a change. The object must exist and match the shape. */
export function objectOf<T>(result: Asked, shape: z.ZodType<T>, what: string): Outcome<T> {
  switch (result.kind) {
    case 'object': {
      const read = shape.safeParse(result.body);
      if (read.success) return ok(read.data);
      const fields = read.error.issues.map(({ path }) => path.join('.')).join(', ');
      return refused(refusal('cluster-answer-unreadable', `${what} was answered without a usable ${fields}.`));
    }
    case 'absent':
      return refused(refusal('cluster-object-absent', `There is no ${what}.`));
    case 'expired':
      return refused(refusal('cluster-conflict', `${what} changed while it was read.`));
    case 'conflict':
    case 'refused':
      return refused(result.refusal);
  }
}
