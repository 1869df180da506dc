import { ok, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

const NO_MACHINES = refusal('request-invalid', 'This daemon takes no other machines.');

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
    return begun ?? refused(NO_MACHINES);
  });
  serve('stopForwarding', { knows }, async ({ params: { target }, by }) => {
    // Visitors who still reach the old machine lose the service, so this needs the right to take it down.
    const mayStop = await checkCommand(parts, { kind: 'down', target, operationId: '', ...(await by()) }, ok('known'));
    if (!mayStop.ok) return mayStop;
    return (await parts.moves?.stopForwarding(target)) ?? refused(NO_MACHINES);
  });
}
