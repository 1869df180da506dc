import { ok } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { type KnowsTarget, serving } from './serve.ts';

export function certificateRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const serve = serving(server, parts);
  const { certificates } = parts;
  serve('listCertificates', {}, async () => {
    // Reload fleet.toml, because it may name another CA by now.
    await parts.fleet();
    return ok(await certificates.list(undefined));
  });
  serve('listTargetCertificates', { knows }, async ({ params }) => ok(await certificates.list(params.target)));
  serve('renewCertificate', {}, async ({ body, by }) => certificates.renew(body.name, await by()));
  serve('listWildcards', {}, async () => ok(await certificates.listWildcards()));
  serve('setWildcard', {}, async ({ body, by }) => certificates.setWildcard(body, await by()));
  serve('removeWildcard', {}, async ({ body, by }) => certificates.removeWildcard(body.name, await by()));
}
