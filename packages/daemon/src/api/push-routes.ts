import type { DeepReadonly, PushAnswer, Pushes } from '@idunn/client';
import { type Outcome, ok } from '@idunn/kernel';
import { pushQuery } from '@idunn/schemas';
import type { FastifyInstance } from 'fastify';
import { readBody, send } from './answer.ts';
import { uploadRoute } from './upload.ts';

const PATH = '/v1/targets/:target/pushes';
const PACK_LIMIT_BYTES = 4 * 1_024 ** 3;

/** Both are refused unless the target's binding allows pushes (I11). */
export interface PushParts {
  known(target: string, signal: AbortSignal): Promise<Outcome<readonly string[]>>;
  take(
    push: { readonly target: string; readonly commit: string; readonly preview: boolean },
    pack: AsyncIterable<Buffer>,
    signal: AbortSignal,
  ): Promise<Outcome<'kept'>>;
}

/** Commits come in from a clone. Deploying one is a command like any other. */
export function pushRoutes(
  server: FastifyInstance,
  parts: PushParts,
  knows: (target: string) => Promise<Outcome<'known'>>,
): void {
  server.get<{ Params: { target: string } }>(PATH, async ({ params: { target } }, reply) => {
    const known = await knows(target);
    if (!known.ok) return send(reply, known);
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort());
    const commits = await parts.known(target, gone.signal);
    if (!commits.ok) return send(reply, commits);
    return send(reply, ok<DeepReadonly<Pushes>>({ schema: 'idunn.pushes-view/v1', target, commits: commits.value }));
  });
  uploadRoute<PushAnswer>(server, { path: PATH, limitBytes: PACK_LIMIT_BYTES }, async ({ request, bytes, signal }) => {
    const { target = '' } = request.params;
    const query = readBody(pushQuery, { ...request.query });
    if (!query.ok) return query;
    const known = await knows(target);
    if (!known.ok) return known;
    let count = 0;
    async function* counted(): AsyncGenerator<Buffer> {
      for await (const chunk of bytes) {
        count += chunk.length;
        yield chunk;
      }
    }
    const { commit, preview } = query.value;
    const kept = await parts.take({ target, commit, preview: preview === 'true' }, counted(), signal);
    return kept.ok ? ok({ schema: 'idunn.push/v1', target, commit, bytes: count }) : kept;
  });
}
