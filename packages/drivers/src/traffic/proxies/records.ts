// A proxy driver's route records. They follow the router's rules, so every proxy refuses the same requests. Changes are
// pure functions, so a driver can validate the rendered configuration before it writes the records.
import { dirname } from 'node:path';
import type { CertificateState, RouteState, Staged } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import {
  decidePublish,
  decideStage,
  memberOf,
  membersSchema,
  type RouteRecord,
  type Snapshot,
  type StageRequest,
} from '@idunn/router';
import { makeDirectory, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';

export interface ProxyRoutes {
  /** The highest generation of any removed route, so that a route that returns never reuses a generation. */
  readonly floor: number;
  /** Sorted by name, so that the same routes render the same text. */
  readonly routes: readonly RouteRecord[];
}

export interface RoutesChange {
  readonly table: ProxyRoutes;
  readonly snapshot: Snapshot;
}

const SCHEMA = 'idunn.proxy-routes/v1';
const contract = z.custom<RouteContract>((value) => z.object({ name: z.string() }).safeParse(value).success);
const snapshot = z.object({ stage: z.string(), generation: z.int(), contract, members: membersSchema }).nullable();
const stored = z.object({
  schema: z.literal(SCHEMA),
  floor: z.int(),
  routes: z.array(z.object({ route: z.string(), target: z.string(), served: snapshot, staged: snapshot })),
});

/** A missing file means that there are no routes. An unreadable file is an error (I10). */
export function readRoutes(file: string): Outcome<ProxyRoutes> {
  try {
    const text = readOwnIfThere(file);
    if (text === null) return ok({ floor: 0, routes: [] });
    const parsed = stored.safeParse(JSON.parse(text));
    return parsed.success ? ok({ floor: parsed.data.floor, routes: parsed.data.routes }) : unusable(file, 'damaged');
  } catch (error) {
    return unusable(file, messageOf(error));
  }
}

/** Writes atomically and durably. Not safe for concurrent writers. */
export async function writeRoutes(file: string, table: ProxyRoutes): Promise<Outcome<'written'>> {
  try {
    await makeDirectory(dirname(file));
    await writeDurably(file, JSON.stringify({ schema: SCHEMA, ...table }), 0o600);
    return ok('written');
  } catch (error) {
    return unusable(file, messageOf(error));
  }
}

const unusable = (file: string, because: string): Outcome<never> =>
  refused(refusal('proxy-records-unusable', `${file}: ${because}.`));

export const recordOf = (table: ProxyRoutes, route: string): RouteRecord | undefined =>
  table.routes.find((record) => record.route === route);

export const servedIn = ({ routes }: ProxyRoutes): readonly Snapshot[] => routes.flatMap(({ served }) => served ?? []);

/** Refuses another target's route and an address that cannot be shared. The same request gives the same snapshot. */
export function withStaged(table: ProxyRoutes, request: StageRequest): Outcome<RoutesChange> {
  const staged = decideStage(new Map(table.routes.map((record) => [record.route, record])), table.floor, request);
  if (!staged.ok) return staged;
  const route = request.contract.name;
  const record = {
    route,
    target: request.target,
    served: recordOf(table, route)?.served ?? null,
    staged: staged.value,
  };
  return ok({ table: withRecord(table, record), snapshot: staged.value });
}

/** Marks a stage as served. Returns the same `table` object if it is served already. */
export function withPublished(table: ProxyRoutes, { stage, generation }: Staged): Outcome<RoutesChange> {
  for (const record of table.routes) {
    const decision = decidePublish(record, stage);
    if (decision.kind === 'served-already') return ok({ table, snapshot: decision.served });
    if (decision.kind === 'switch') {
      return ok({ table: withRecord(table, decision.record), snapshot: decision.record.served });
    }
  }
  return refused(refusal('route-stage-unknown', `${stage} (generation ${generation}) is not staged.`));
}

export const withoutRoute = (table: ProxyRoutes, route: string): ProxyRoutes => ({
  floor: Math.max(table.floor, recordOf(table, route)?.served?.generation ?? 0),
  routes: table.routes.filter((record) => record.route !== route),
});

function withRecord({ floor, routes }: ProxyRoutes, record: RouteRecord): ProxyRoutes {
  const others = routes.filter(({ route }) => route !== record.route);
  return { floor, routes: [...others, record].sort((one, other) => (one.route < other.route ? -1 : 1)) };
}

/** The result of `read` once the proxy is confirmed to serve this snapshot. */
export function routeStateOf(served: Snapshot, certificates: readonly CertificateState[]): RouteState {
  const { name, listen, protocol, names, prefixes } = served.contract;
  const state = { route: name, generation: served.generation, listen, protocol, names, certificates };
  return { ...state, members: served.members.map(memberOf), ...(prefixes === undefined ? {} : { prefixes }) };
}
