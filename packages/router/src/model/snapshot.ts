import { createHash } from 'node:crypto';
import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import { clashes, placesOf } from './place.ts';
import { whyWebsitesConflict } from './websites.ts';

/** The process that must own a member's listener, and its Unix socket if it uses one instead of a port. */
export type MemberProcess =
  'gone' | { readonly pid: number; readonly startTime: string; readonly bootId: string; readonly socket?: string };

/** Routers of earlier builds kept members without their process. */
export type StagedMember = RouteMember & { readonly process?: MemberProcess };

/** Converts to the form that the route port uses. */
export const memberOf = ({ process, ...member }: StagedMember): RouteMember =>
  typeof process === 'object' && process.socket !== undefined ? { ...member, socket: process.socket } : member;

/** One route's complete, immutable membership: what is staged, published and read back. */
export interface Snapshot {
  /** Digest of everything below with the route's name; the same content has the same id. */
  readonly stage: string;
  readonly generation: number;
  readonly contract: RouteContract;
  readonly members: readonly StagedMember[];
}

/** What the router remembers of one route. */
export interface RouteRecord {
  readonly route: string;
  readonly target: string;
  readonly served: Snapshot | null;
  readonly staged: Snapshot | null;
}

export interface StageRequest {
  readonly target: string;
  readonly contract: RouteContract;
  readonly members: readonly StagedMember[];
}

export type Routes = ReadonlyMap<string, RouteRecord>;

/**
 * Returns the snapshot that this request stages, or a refusal. A route belongs to the target that staged it first, and
 * each name on a listener belongs to one route. So no request can touch another target's route (F9). `floor` is the
 * highest generation of any removed route, so that a recreated route never reuses a generation.
 */
export function decideStage(routes: Routes, floor: number, request: StageRequest): Outcome<Snapshot> {
  const { target, contract, members } = request;
  const known = routes.get(contract.name);
  if (known !== undefined && known.target !== target) {
    const reason = `Route ${contract.name} belongs to target ${known.target}, not to ${target}.`;
    return refused(refusal('route-owned-by-another-target', reason));
  }
  if (known === undefined && routes.size >= LIMITS.routes) {
    return refused(refusal('router-limit-reached', `The router has ${routes.size} routes, its limit.`));
  }
  const conflict = whyWebsitesConflict(contract);
  if (conflict !== null) return refused(conflict);
  const holder = placeHolder(routes, contract);
  if (holder !== undefined) {
    const { record, address } = holder;
    const holds = `route ${record.route} (target ${record.target})`;
    const reason = `${address} of route ${contract.name} is that of ${holds}, by name and path prefix, or by protocol.`;
    return refused(refusal('route-listener-unavailable', reason, { detail: { holder: record.target } }));
  }
  const generation = (known?.served?.generation ?? floor) + 1;
  return ok({ stage: stageId(target, generation, contract, members), generation, contract, members });
}

/** Finds a route that uses one of the wanted addresses in a way that cannot be shared. */
function placeHolder(routes: Routes, contract: RouteContract): { record: RouteRecord; address: string } | undefined {
  const wanted = placesOf(contract);
  for (const record of routes.values()) {
    if (record.route === contract.name) continue;
    for (const snapshot of [record.served, record.staged]) {
      const clash = placesOf(snapshot?.contract ?? null).find((taken) => wanted.some((place) => clashes(place, taken)));
      if (clash !== undefined) return { record, address: clash.text };
    }
  }
  return undefined;
}

function stageId(target: string, generation: number, contract: RouteContract, members: readonly RouteMember[]): string {
  const content = JSON.stringify([target, generation, contract, members]);
  return `stage-${createHash('sha256').update(content).digest('hex')}`;
}

export type PublishDecision =
  | { readonly kind: 'switch'; readonly record: RouteRecord & { readonly served: Snapshot } }
  /** This snapshot is already served, because an earlier reply was lost (F8). */
  | { readonly kind: 'served-already'; readonly served: Snapshot }
  | { readonly kind: 'unknown-stage' };

/** The record after this publication. Pure, so that a restarted router replays its journal through the same rule. */
export function decidePublish(record: RouteRecord, stage: string): PublishDecision {
  if (record.staged?.stage === stage) {
    return { kind: 'switch', record: { ...record, served: record.staged, staged: null } };
  }
  if (record.served?.stage === stage) return { kind: 'served-already', served: record.served };
  return { kind: 'unknown-stage' };
}

/** Fills in the process of each member that has none, looked up by activation. */
export function identified(
  snapshot: Snapshot | null,
  processes: Readonly<Record<string, MemberProcess>>,
): Snapshot | null {
  if (snapshot === null) return null;
  const members = snapshot.members.map((member) => {
    const process = member.process ?? processes[member.activation];
    return process === undefined ? member : { ...member, process };
  });
  return { ...snapshot, members };
}
