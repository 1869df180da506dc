import type { EnginePorts, RoutePort, ShareOrder, SideTally } from '@idunn/authority';
import { absent, digestJson, ok, seen } from '@idunn/kernel';
import type { Violation } from '../checkers/types.ts';
import type { Draft } from './draft.ts';
import type { Small } from './kinds.ts';
import type { SmallWorld } from './world.ts';

const routedActivation = ({ route }: SmallWorld): string | undefined => route?.members[0]?.activation;

/** A window is void once its incumbent has died or lost the route. */
const isVoid = (world: SmallWorld, { incumbent }: NonNullable<SmallWorld['share']>): boolean =>
  incumbent !== routedActivation(world) || world.programs[incumbent ?? '']?.alive !== true;

/** The number of the stage with this share, counted from 1. It is 0 if no stage has the share. */
const stageOf = ({ shape }: Small, percent: number): number =>
  (shape.rollout?.stages.findIndex(({ share }) => share === percent) ?? -1) + 1;

/** Makes up one side's counts. Every window has enough requests, and one request stays open until the window drains. */
function inventTally(serverErrors: number, { counting }: ShareOrder): SideTally {
  const open = counting ? 1 : 0;
  const none = { clientErrors: 0, failed: 0, clientLeft: 0, handedBack: 0 };
  const answers = { good: 200 - serverErrors, serverErrors, firstByte: [[10, 200]] } as const;
  return { ...none, ...answers, begun: 200 + open, open, clients: 50 };
}

/** Adds a rollout policy and the router's shares to the ports, if the small world has stages. */
export function withShares(ports: EnginePorts, draft: Draft, small: Small): EnginePorts {
  const { rollout } = small.shape;
  if (rollout === undefined) return ports;
  const share: RoutePort['share'] = (_route, order) =>
    draft.effect('share', () => {
      const { world } = draft;
      const sameWindowShare = world.share?.order.window === order?.window ? world.share : undefined;
      const next =
        order === null
          ? undefined
          : { order, incumbent: sameWindowShare ? sameWindowShare.incumbent : routedActivation(world) };
      const hasDrained = next?.order.counting === false && sameWindowShare !== undefined && !isVoid(world, next);
      draft.change({ share: next, ...(hasDrained && { drained: stageOf(small, next.order.percent) }) });
      return ok('shared' as const);
    });

  const tally: RoutePort['tally'] = async () => {
    const { world } = draft;
    if (world.share === undefined) return absent;
    const { order } = world.share;
    const { window, percent, counting } = order;
    const sides = {
      candidate: inventTally(small.answersBadly === true ? 100 : 0, order),
      incumbent: inventTally(0, order),
    };
    const voidBecause = isVoid(world, world.share) ? 'the incumbent has ended' : null;
    return seen({ window, percent, counting, run: window, voidBecause, ...sides });
  };

  const publish: RoutePort['publish'] = async (...args) => {
    const published = await ports.route.publish(...args);
    if (draft.world.share?.order.candidate.activation === routedActivation(draft.world))
      draft.change({ share: undefined });
    return published;
  };

  const policy = seen({ name: 'app', digest: digestJson('app'), rollout, trust: undefined });
  const policies = { read: async () => policy, subscribe: () => () => undefined };
  return { ...ports, route: { ...ports.route, share, tally, publish }, policies };
}

/**
 * I14: the candidate is at most one stage beyond the last stage whose window drained. Getting the lease or the route
 * counts as the stage after the final one.
 */
export function unearned(small: Small, world: SmallWorld, admitted: string | undefined): readonly Violation[] {
  const stages = small.shape.rollout?.stages.length;
  if (stages === undefined) return [];
  const holders = [routedActivation(world), ...Object.values(world.rows).map(({ activation }) => activation)];
  const isPromoted = holders.some((id) => (world.minted[id ?? '']?.incarnation ?? admitted) !== admitted);
  const stage = isPromoted ? stages + 1 : stageOf(small, world.share?.order.percent ?? 0);
  const earned = small.answersBadly === true ? 0 : (world.drained ?? 0);
  return stage <= earned + 1 ? [] : [{ of: 'I14', atMs: 0, detail: `stage ${stage} came after stage ${earned}` }];
}
