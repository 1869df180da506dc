import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { whereElse } from '../../access/api/region-routes.ts';
import { isInvited, isSession } from '../../access/api/requester.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import type { ServerAdditions } from '../../data/servers/add.ts';
import { lockedRefusal, whyReadAtLaunch } from '../variables/locks.ts';
import { readAddition } from './addition.ts';
import type { DraftDeps, draftService } from './draft.ts';

const WAITING_LIMIT = 8;
/** `idunn add` sends the work tree's recipe along. */
const WITH_RECIPE_LIMIT_BYTES = 524_288;

const draft: typeof draftService = async (...request) => (await import('./draft.ts')).draftService(...request);

export function newServiceRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const isKnown = async (target: string) =>
    (await parts.engine.target(target)) !== null || whereElse(parts, target) !== null;
  async function unproven(target: string): Promise<string | null> {
    if ((await parts.engine.target(target))?.transaction || whereElse(parts, target) !== null) return null;
    return (await readAddition(parts, target))?.digest ?? null;
  }
  const turns = new Turns();
  let waiting = 0;
  /** Drafts run one at a time. They share a Git cache, and each must see the port and name that the last one took. */
  async function inTurn<T>(work: (deps: DraftDeps) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const { drafting } = parts;
    if (drafting === undefined || waiting >= WAITING_LIMIT) {
      const remedy = 'Ask again in a moment.';
      return refused(refusal('queue-full', 'The daemon reads no more repositories now.', { remedy }));
    }
    waiting += 1;
    return turns.take('drafts', () => work({ ...drafting, isKnown, unproven })).finally(() => (waiting -= 1));
  }

  const serve = serving(server, parts);
  const additions: ServerAdditions = new Map();
  const servers = () => import('../../data/servers/list.ts');
  serve('listServers', { knows }, async ({ params }) => (await servers()).listServers(parts, additions, params.target));
  serve('startEmpty', { knows }, async ({ params, body, by }) =>
    (await servers()).startEmpty(parts, { ...body, ...params, ...(await by()) }),
  );
  serve('addServer', { knows, bodyLimit: WITH_RECIPE_LIMIT_BYTES }, async ({ params, body, by }) => {
    const [{ addServer }, request] = [
      await import('../../data/servers/add.ts'),
      { ...body, app: params.target, by: await by() },
    ];
    return inTurn((deps) => addServer({ ...deps, parts, additions, turns }, request));
  });
  serve('lookAtRepository', {}, async ({ body, signal, request }) => {
    const { lookAtRepository } = await import('./repository.ts');
    return inTurn((deps) => lookAtRepository({ ...deps, isInvited: isInvited(request) }, body, signal));
  });
  serve('draftService', {}, ({ body, signal, request }) =>
    inTurn(async (deps) => {
      const drafted = await draft({ ...deps, isInvited: isInvited(request) }, body, signal);
      return drafted.ok ? ok(drafted.value.draft) : drafted;
    }),
  );
  serve('deleteService', { knows }, async ({ body, by }) => {
    const [{ deleteService }, requester] = [await import('./delete.ts'), await by()];
    return inTurn((deps) => deleteService({ ...deps, parts, additions }, body.target, requester));
  });
  serve('addService', {}, async ({ body, by, signal, request }) => {
    const { variables = [], settings = {} } = body.wishes;
    const given = [...variables.map(({ name, value }) => [name, value] as const), ...Object.entries(settings)];
    const locked = lockedRefusal(given.map(([name, value]) => [name, whyReadAtLaunch(name, value)]));
    if (locked !== null && isSession(request)) return locked;
    const requester = await by();
    return inTurn(async (deps) => {
      const drafted = await draft({ ...deps, isInvited: isInvited(request) }, body.wishes, signal);
      if (!drafted.ok) return drafted;
      return (await import('./add.ts')).addService(deps.context, drafted.value, body.digest, requester);
    });
  });
}
