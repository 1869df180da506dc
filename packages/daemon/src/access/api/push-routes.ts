import type { DeepReadonly, PushAnswer, Pushes } from '@idunn/client';
import { type Outcome, ok } from '@idunn/kernel';
import { pushQuery } from '@idunn/schemas';
import { routeOf } from '@idunn/schemas/calls';
import type { FastifyInstance } from 'fastify';
import { readBody } from './answer.ts';
import { type KnowsTarget, serving } from './serve.ts';
import { uploadRoute } from './upload.ts';

const PACK_LIMIT_BYTES = 4 * 1_024 ** 3;

/** The calls for pushed commits. Both are refused unless the target's binding allows pushes (I11). */
export interface PushParts {
  known(target: string, signal: AbortSignal): Promise<Outcome<DeepReadonly<Omit<Pushes, 'schema' | 'target'>>>>;
  take(
    push: {
      readonly target: string;
      readonly commit: string;
      readonly preview: boolean;
      readonly tags?: readonly string[];
      readonly isSubmodule?: boolean;
    },
    pack: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Outcome<'kept'>>;
}

/** Receives commits from a user's clone. Deploying one is a separate, ordinary command. */
export function pushRoutes(
  server: FastifyInstance,
  parts: Parameters<typeof serving>[1] & { readonly pushes: PushParts },
  knows: KnowsTarget,
): void {
  const serve = serving(server, parts);
  serve('listPushes', { knows }, async ({ params: { target }, signal }) => {
    const known = await parts.pushes.known(target, signal);
    return known.ok ? ok({ schema: 'idunn.pushes-view/v1', target, ...known.value }) : known;
  });

  const route = { ...routeOf('push'), limitBytes: PACK_LIMIT_BYTES };
  uploadRoute<PushAnswer>(server, route, async ({ request, bytes, signal }) => {
    const { target = '' } = request.params;
    const query = readBody(pushQuery, { ...request.query });
    if (!query.ok) return query;
    const known = await knows(target);
    if (!known.ok) return known;

    let receivedBytes = 0;
    async function* counted(): AsyncGenerator<Buffer> {
      for await (const chunk of bytes) {
        receivedBytes += chunk.length;
        yield chunk;
      }
    }
    const { commit, preview, tags, submodule } = query.value;
    const push = { target, commit, preview: preview === 'true', ...(tags !== undefined && { tags: tags.split(',') }) };
    const stored = await parts.pushes.take({ ...push, isSubmodule: submodule === 'true' }, counted(), signal);
    return stored.ok ? ok({ schema: 'idunn.push/v1', target, commit, bytes: receivedBytes }) : stored;
  });
}
