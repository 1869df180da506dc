// Observes the databases that a service runs: itself if it is a server, or else its project's containers.
import type { DatabaseList } from '@idunn/client';
import { containersOf, type Plan, SERVER_LOGIN, traitsOf } from '@idunn/config';
import {
  DATABASE_KINDS,
  type Outcome,
  ok,
  parseServer,
  SERVER_PASSWORD,
  SERVERS,
  type ServerProduct,
} from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { runsServer } from '../../apps/exec/choose-process.ts';
import { serverStatus } from '../../core/fleet/apps.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';
import { fleetContainers } from '../../projects/containers.ts';

type Observed = Omit<DatabaseList['databases'][number], 'hasPassword'> & { readonly password: string | null };

export async function observeDatabases(
  { drafting, engine }: ApiParts,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<readonly Observed[]>> {
  const plan = drafting && (await servedLast(drafting.context.store, target))?.plan;
  if (drafting === undefined || plan === undefined) return ok([]);
  const { context, drivers } = drafting;
  const server = parseServer(context.fleet.last.fleet.bindings.get(target)?.binding.source.server);
  if (server !== null) return ok(await observeServer(drafting, plan, server.kind, signal));
  const containers = fleetContainers(context, drivers.hosts, engine);
  const databases: Observed[] = [];
  for (const service of containersOf(plan.launch)) {
    const { name } = service;
    // Take the last match, because a fork's image also matches the original database, which comes earlier in the table.
    const kind = DATABASE_KINDS.findLast((candidate) => runsServer(service, candidate));
    if (kind === undefined || service.role === 'one-off') continue;
    const database = await containers.database(target, { service: name, kind }, signal);
    if (!database.ok) return database;
    if (database.value !== null) databases.push({ name, kind, host: name, ...database.value });
  }
  return ok(databases);
}

async function observeServer(
  { context, drivers }: NonNullable<ApiParts['drafting']>,
  { target, machine, state, route, tools }: Plan,
  kind: ServerProduct,
  signal: AbortSignal,
): Promise<readonly Observed[]> {
  if (state === null || route === null) return [];
  const { upkeep } = drivers.hosts.on(machine);
  const hasStores = SERVERS[kind].store !== null;
  const owner = hasStores ? serverStatus(context.fleet.last.fleet, target).server?.backedUpWith : null;
  const ownerState = owner ? (await servedLast(context.store, owner))?.plan.state : null;
  const password = await context.secrets.read(target, SERVER_PASSWORD);
  const installed = tools?.find(({ name }) => name === kind)?.version;
  const observed = {
    name: target,
    kind,
    version: installed ?? (await upkeep.serverVersion?.(target, state)) ?? null,
    bytes: (await upkeep.dataBytes?.(target, state, signal)) ?? null,
    host: route.listen.host,
    port: route.listen.port,
    user: hasStores ? SERVER_LOGIN : null,
    database: ownerState && traitsOf(ownerState).hasServer ? ownerState.stateId : null,
    password: password.ok ? password.value.toString().trim() : null,
  };
  return [observed];
}
