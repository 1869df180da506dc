import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';

/** A binding has at most 256 KiB; secrets are not in it. */
const BODY_LIMIT_BYTES = 1_048_576;

/**
 * These routes edit the binding, which holds the operator's grants. So no tenant or restricted key may call them, and a
 * session changes only what `locks.ts` leaves open.
 */
export function variablesRoutes(server: FastifyInstance, parts: ApiParts, knowsAtHome: KnowsTarget): void {
  const { variables } = parts;
  const serve = serving(server, parts);
  serve('listVariables', { knows: knowsAtHome }, ({ params, request }) =>
    variables.list(params.target, isSession(request)),
  );
  serve('allowRoot', { knows: knowsAtHome }, async ({ params, by }) => variables.allowRoot(params.target, await by()));
  const large = { knows: knowsAtHome, bodyLimit: BODY_LIMIT_BYTES };
  serve('changeVariables', large, async ({ params: { target }, body, by, request }) => {
    const checkpoint = body.deploys === true ? await parts.checkpoints?.open(target, await by()) : null;
    const changed = await variables.change(target, body, await by(), isSession(request));
    return changed.ok && checkpoint ? ok({ ...changed.value, checkpoint }) : changed;
  });
}
