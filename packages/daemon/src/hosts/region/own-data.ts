// Asks before an operator's move leaves data behind that lies in a container's own files. A failover never asks.
import type { RegionOwnData } from '@idunn/client';
import { traitsOf } from '@idunn/config';
import { asking, consentTo, type Outcome, ok, type Question, refused, unanswered } from '@idunn/kernel';
import { type Claim, setOf } from '@idunn/region';
import { ownDataDeps, questionsOnOwnData } from '../../projects/own-data.ts';
import { IDUNN } from './caller.ts';
import type { MemberRequest, RegionDeps, RegionMembership } from './membership.ts';

type MoveRequest = Extract<MemberRequest, { action: 'drain' | 'move' | 'rebalance' }>;
type Member = Pick<RegionMembership, 'region' | 'peers' | 'packages' | 'settings'>;

/** The questions about these services of this machine. */
export const localQuestions = (
  { context, drivers, engine }: RegionDeps,
  services: readonly string[],
): Promise<Outcome<readonly Question[]>> => questionsOnOwnData(ownDataDeps(context, drivers.hosts, engine), services);

/** Refuses with the questions that the request does not answer. */
export async function checkOwnData(deps: RegionDeps, member: Member, request: MoveRequest): Promise<Outcome<unknown>> {
  const byHome = Map.groupBy(await leavingClaims(member, request), ({ home }) => home?.member);
  // The services of a silent machine may be down, and must not wait for a consent.
  const living = member.region.view().machines.filter(({ name, state }) => state === 'alive' && byHome.has(name));
  const questions = await Promise.all(
    living.map(({ name }) => questionsOn(deps, member, name, byHome.get(name)?.map(({ service }) => service) ?? [])),
  );
  const open = unanswered(questions.flat(), request.accept);
  return open.length === 0 ? ok('answered') : refused(asking('move-impossible', open));
}

async function leavingClaims({ region }: Member, request: MoveRequest): Promise<readonly Claim[]> {
  const claims = region.claims().filter(({ wanted }) => wanted !== 'removed');
  switch (request.action) {
    case 'drain':
      return claims.filter(({ home }) => home?.member === request.machine);
    case 'move': {
      const named = claims.find(({ service }) => service === request.service);
      return named === undefined || named.home?.member === request.to ? [] : setOf(named, claims);
    }
    case 'rebalance': {
      const moves = request.dryRun ? ok([]) : await region.rebalance({ dryRun: true });
      return claims.filter(({ service }) => moves.ok && moves.value.some((move) => move.service === service));
    }
  }
}

async function questionsOn(
  deps: RegionDeps,
  member: Member,
  home: string,
  services: readonly string[],
): Promise<readonly Question[]> {
  const found = await (home === member.settings.machine
    ? localQuestions(deps, services)
    : peerQuestions(member, home, services));
  if (found.ok) return found.value;
  const unknown: Question[] = [];
  for (const service of services) {
    const state = (await member.packages.storesOf(service))?.state;
    const danger = `${home} did not search the containers of ${service} for data: ${found.refusal.reason}`;
    if (state && traitsOf(state).hasPlainCopy) unknown.push({ consent: consentTo('leave', '/'), danger });
  }
  return unknown;
}

async function peerQuestions(
  { peers }: Member,
  home: string,
  services: readonly string[],
): Promise<Outcome<readonly Question[]>> {
  const body = { action: 'read-own-data' as const, services: [...services] };
  const answer = await peers.call(home, 'askRegion', { by: IDUNN, body });
  return answer.ok ? ok((answer.value as RegionOwnData).questions) : answer;
}
