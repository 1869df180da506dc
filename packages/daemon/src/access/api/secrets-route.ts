import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { isSession } from './requester.ts';
import { type KnowsTarget, serving } from './serve.ts';

/** The body must have room for an env file of one mebibyte, in base64. */
const BODY_LIMIT_BYTES = 2 * 1_048_576;

/** Secret values are write-only: no route returns one (F30). */
export function secretsRoutes(
  server: FastifyInstance,
  parts: ApiParts,
  knows: KnowsTarget,
  knowsAtHome: KnowsTarget,
): void {
  const serve = serving(server, parts);
  serve('listSecrets', {}, async ({ query: { target } }) => {
    const targetCheck = target === undefined ? ok(await parts.fleet()) : await knows(target);
    const list = await parts.secrets.list(target);
    // Secrets outlive a deleted binding, so an unknown target is refused only if it has no secrets.
    return targetCheck.ok || list.secrets.length > 0 ? ok(list) : targetCheck;
  });
  serve('setSecrets', { knows: knowsAtHome, bodyLimit: BODY_LIMIT_BYTES }, async ({ params, body, by, request }) => {
    const names = body.secrets.map(({ name }) => name);
    const allowed = isSession(request) ? await parts.variables.checkSessionSecrets(params.target, names) : ok(null);
    if (!allowed.ok) return allowed;
    // A previous value may come back, as with `env set --previous`.
    const replaced = body.secrets.flatMap((secret) => ('value' in secret ? secret.name : []));
    return parts.variables.whyCopyNotSet(params.target, replaced) ?? parts.secrets.set(params.target, body, await by());
  });
  serve('removeSecret', {}, async ({ params: { target }, body, by, request }) => {
    const allowed = isSession(request) ? await parts.variables.checkSessionSecrets(target, [body.name]) : ok(null);
    if (!allowed.ok) return allowed;
    const targetCheck = await knows(target);
    const removed = await parts.secrets.remove(target, body.name, await by());
    return removed.ok || targetCheck.ok ? removed : targetCheck;
  });
  serve('rotateSecretKey', {}, async ({ by }) => parts.secrets.rotateKey(await by()));
}
