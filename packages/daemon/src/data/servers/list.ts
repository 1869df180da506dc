import type { Requester } from '@idunn/authority';
import type { ServerList } from '@idunn/client';
import { type BoundVariable, carriesLogin, serverStoreOf, slotsOfVariable, traitsOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import { receiptAnswerOf } from '../../access/api/views.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';
import type { ServerAdditions } from './add.ts';

/** Lists an app's servers, and says of each whether it is being added, linked in the binding, or deployed. */
export async function listServers(
  parts: ApiParts,
  additions: ServerAdditions,
  app: string,
): Promise<Outcome<ApiReply<'listServers'>>> {
  const context = parts.drafting?.context;
  const binding = context?.fleet.last.fleet.bindings.get(app)?.binding;
  if (!context || !binding) return ok({ schema: 'idunn.servers/v1', servers: [] });
  // Copy the additions now, with the binding. One that ends during the next `await` would otherwise look unlinked.
  const additionsNow = new Map(additions);
  const served = (await servedLast(context.store, app))?.plan;
  const login = binding.secret[serverStoreOf(binding.state)?.secret ?? ''];
  const servers = (parts.appOf?.(app).parts ?? [])
    .filter(({ server }) => server)
    .map(({ target }) => {
      const link = Object.entries(binding.link ?? {}).find(([, { service }]) => service === target)?.[0];
      const isDatabase = login?.server === target;
      const leadsThere = (value: BoundVariable): boolean =>
        (isDatabase && carriesLogin(value)) ||
        slotsOfVariable(value).some((slot) => slot.replace(/^dependency-\w+:/, '') === link);
      const variables = Object.entries(binding.environment).flatMap(([name, value]) => (leadsThere(value) ? name : []));
      const addition = additionsNow.get(target);
      let state: ServerList['servers'][number]['state'] = 'pending';
      if (addition === 'adding') state = addition;
      else if (link === undefined) state = 'unlinked';
      else if (served && isDatabase && !traitsOf(served.state).hasServer) state = 'empty';
      else if (served?.graph?.dependencies.some(({ provider }) => provider === target)) state = 'deployed';
      return { target, state, variables, ...(typeof addition === 'object' && { refusal: addition }) };
    });
  return ok({ schema: 'idunn.servers/v1', servers });
}

/**
 * Deploys as `idunn up --new-state` does, but only for an app's first database. It refuses if the app's existing data
 * has gone missing (I15).
 */
export async function startEmpty(
  parts: ApiParts,
  request: Requester & { readonly target: string; readonly operationId: string },
): Promise<Outcome<ApiReply<'startEmpty'>>> {
  const { target } = request;
  const listed = await listServers(parts, new Map(), target);
  const served = parts.drafting && (await servedLast(parts.drafting.context.store, target))?.plan.state;
  const root = parts.drafting?.context.fleet.last.fleet.bindings.get(target)?.binding.state?.root;
  if (!listed.ok || !listed.value.servers.some(({ state }) => state === 'empty') || (served && served.root !== root)) {
    const reason = `${target} waits for no first database, or its data directory has changed.`;
    return refused(refusal('request-invalid', reason, { remedy: 'Deploy it as usual.' }));
  }
  const gone = await parts.engine.whyStateGone(target, served ?? null);
  const receipt = gone
    ? refused(gone)
    : await parts.engine.submit({ ...request, kind: 'up', ref: null, newState: true });
  return receipt.ok ? ok(receiptAnswerOf(receipt.value)) : receipt;
}
