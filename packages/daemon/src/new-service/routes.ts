import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { addServiceRequest, serviceWishes } from '@idunn/schemas';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { readBody, send } from '../api/answer.ts';
import type { ApiParts } from '../api/parts.ts';
import { whereElse } from '../api/region-routes.ts';
import { whoAsks } from '../api/requester.ts';
import type { DraftDeps } from './draft.ts';

const WAITING_LIMIT = 8;
const ENTRIES_LIMIT = 500;
const FAILED = new Set<unknown>(['rejected', 'aborted', 'cancelled', 'expired', 'rolled-back']);

/** `POST /v1/services/draft` and `POST /v1/services`. */
export function newServiceRoutes(server: FastifyInstance, parts: ApiParts): void {
  const isKnown = async (target: string) =>
    (await parts.engine.target(target)) !== null || whereElse(parts, target) !== null;
  async function unproven(target: string): Promise<string | null> {
    if ((await parts.engine.target(target))?.transaction || whereElse(parts, target) !== null) return null;
    for (const { kind, body } of await parts.history({ subject: target, limit: ENTRIES_LIMIT })) {
      const { outcome, digest = null } = body as { outcome?: string; digest?: string };
      if (kind === 'binding.granted') return digest;
      if (kind === 'transaction.outcome' && !FAILED.has(outcome)) return null;
    }
    return null;
  }
  let last: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  /** One at a time: they share an object cache, and the second must see the port and the name that the first took. */
  async function inTurn<T>(reply: FastifyReply, work: (deps: DraftDeps, signal: AbortSignal) => Promise<Outcome<T>>) {
    const { drafting } = parts;
    if (drafting === undefined || waiting >= WAITING_LIMIT) {
      const remedy = 'Ask again in a moment.';
      return send(reply, refused(refusal('queue-full', 'The daemon reads no more repositories now.', { remedy })));
    }
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    waiting += 1;
    const result = last.then(() => work({ ...drafting, isKnown, unproven }, gone.signal)).finally(() => (waiting -= 1));
    last = result.catch(() => undefined);
    return send(reply, await result);
  }

  server.post('/v1/services/draft', async (request, reply) => {
    const body = readBody(serviceWishes, request.body);
    if (!body.ok) return send(reply, body);
    return inTurn(reply, async (deps, signal) => {
      const drafted = await (await import('./draft.ts')).draftService(deps, body.value, signal);
      return drafted.ok ? ok(drafted.value.draft) : drafted;
    });
  });
  server.post('/v1/services', async (request, reply) => {
    const body = readBody(addServiceRequest, request.body);
    if (!body.ok) return send(reply, body);
    const by = await whoAsks(parts, request);
    return inTurn(reply, async (deps, signal) => {
      const drafted = await (await import('./draft.ts')).draftService(deps, body.value.wishes, signal);
      if (!drafted.ok) return drafted;
      return (await import('./add.ts')).addService(deps.context, drafted.value, body.value.digest, by);
    });
  });
}
