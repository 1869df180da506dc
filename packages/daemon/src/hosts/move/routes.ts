import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

export function moveRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  serve('getMove', { knows }, async ({ params: { target } }) => {
    const move = parts.moves?.latest(target);
    return move ? ok(move) : refused(refusal('operation-unknown', `${target} has never moved.`));
  });
  serve('moveService', { knows }, async ({ params: { target }, body, by }) => {
    const requester = await by();
    const mayStop = await checkCommand(parts, { kind: 'down', target, operationId: '', ...requester }, ok('known'));
    if (!mayStop.ok) return mayStop;
    const begun = await parts.moves?.begin({ ...body, service: target }, requester);
    return begun ?? refused(refusal('request-invalid', 'This daemon takes no other machines.'));
  });
}
