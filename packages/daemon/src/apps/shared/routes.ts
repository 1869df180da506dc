import { Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { listGitCredentials, makeGitKey, removeGitCredential, setGitToken } from './git.ts';
import { changeSharedVariables, listSharedVariables } from './variables.ts';

const BODY_LIMIT_BYTES = 1_048_576;

/** These routes concern the whole fleet, so no tenant, restricted key or person with only some services has them. */
export function sharedRoutes(server: FastifyInstance, parts: ApiParts, knowsAtHome: KnowsTarget): void {
  const serve = serving(server, parts);
  const deps = () => ({ context: parts.domains.context, variables: parts.variables, knowsAtHome });
  /** One change at a time, so that every service ends up with the value that was stored last. */
  const turns = new Turns();
  serve('listSharedVariables', {}, () => listSharedVariables(deps()));
  serve('changeSharedVariables', { bodyLimit: BODY_LIMIT_BYTES }, ({ body, by }) =>
    turns.take('variables', async () => changeSharedVariables(deps(), body, await by())),
  );
  serve('listGitCredentials', {}, () => listGitCredentials(deps().context));
  serve('setGitToken', {}, async ({ body, by }) => setGitToken(deps().context, body, await by()));
  serve('makeGitKey', {}, async ({ body, by }) => makeGitKey(deps().context, body, await by()));
  serve('removeGitCredential', {}, async ({ body, by }) => removeGitCredential(deps().context, body, await by()));
}
