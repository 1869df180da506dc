import type { RouteContract } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import { isFurther, targetOf } from '../../model/replica-name.ts';
import type { RouteMember, RouteObservation, RoutePort, Staged } from '../../ports/route-port.ts';

/**
 * Maximum probes per route member. The router chooses the member, so a replica may need several probes to reach itself.
 */
const PROBES_PER_MEMBER = 4;

/** The state that the replicas of one target share. */
export interface Sharing {
  /** Runs changes of the route one after the other. */
  inTurn<T>(change: () => Promise<T>): Promise<T>;
  /** The name of the replica whose incarnation this is. */
  ownerOf(incarnation: string): Promise<string>;
  /** The route of the first replica's plan. */
  contract(): Promise<RouteContract | null>;
  isStopping(): boolean;
}

/**
 * The route as one replica sees it. Reads return only its own members, and staged members are merged with those of the
 * other replicas. So handover decisions need not know about replicas.
 */
export function sharedRoute(port: RoutePort, name: string, sharing: Sharing): RoutePort {
  let last: { readonly stage: string; readonly again: () => Promise<Outcome<Staged>> } | null = null;

  /** Returns this replica's members if `isOwn`, and otherwise those of the other replicas. */
  async function pick(members: readonly RouteMember[], isOwn: boolean): Promise<readonly RouteMember[]> {
    const owners = await Promise.all(members.map(({ incarnation }) => sharing.ownerOf(incarnation)));
    return members.filter((_, index) => (owners[index] === name) === isOwn);
  }

  async function stage(requested: RouteContract, ownMembers: readonly RouteMember[]): Promise<Outcome<Staged>> {
    // A replica that restarts on an older release must not bring that release's names or limits back.
    const contract = (isFurther(name) ? await sharing.contract() : null) ?? requested;
    const served = await port.read(contract.name);
    if (served.kind === 'unknown') return refused(refusal('route-unreadable', served.because));
    const others = served.kind === 'seen' ? await pick(served.value.members, false) : [];
    const otherMembers = others.map(({ socket: _socket, absent: _absent, ...member }) => member);
    const staged = await port.stage(targetOf(name), contract, [...otherMembers, ...ownMembers]);
    // A publication whose reply was lost may have been applied since the read. This stage would then undo it.
    const isStale = staged.ok && served.kind === 'seen' && staged.value.generation !== served.value.generation + 1;
    return isStale ? refused(refusal('route-unreadable', 'The route changed while it was read.')) : staged;
  }

  async function publish(staged: Staged): Promise<Outcome<'published'>> {
    const published = await port.publish(staged);
    if (published.ok || published.refusal.code !== 'route-stage-unknown' || last?.stage !== staged.stage) {
      return published;
    }
    // Another replica's stage has replaced this one, so stage again.
    const restaged = await last.again();
    return restaged.ok ? port.publish(restaged.value) : restaged;
  }

  async function observe(...args: Parameters<RoutePort['observe']>): Promise<Evidence<RouteObservation>> {
    const served = await port.read(args[0]);
    for (let left = served.kind === 'seen' ? PROBES_PER_MEMBER * served.value.members.length : 1; ; left -= 1) {
      const answered = await port.observe(...args);
      if (left <= 1 || answered.kind !== 'seen') return answered;
      if ((await sharing.ownerOf(answered.value.incarnation)) === name) return answered;
    }
  }

  return {
    async read(route) {
      const served = await port.read(route);
      return served.kind === 'seen'
        ? seen({ ...served.value, members: await pick(served.value.members, true) })
        : served;
    },
    stage: (_target, contract, members) =>
      sharing.inTurn(async () => {
        const again = (): Promise<Outcome<Staged>> => stage(contract, members);
        const staged = await again();
        last = staged.ok ? { stage: staged.value.stage, again } : null;
        return staged;
      }),
    publish: (staged) => sharing.inTurn(() => publish(staged)),
    observe,
    // Only the first replica holds requests, and only after the others have stopped. The router's switch report counts
    // from the start of a hold, so a further replica has no report either.
    hold: async (...args) => (isFurther(name) ? ok('held') : port.hold(...args)),
    quiesce: async (...args) => (isFurther(name) ? absent : (port.quiesce?.(...args) ?? absent)),
    release: async (route) => (isFurther(name) ? ok('released') : port.release(route)),
    switchReport: async (...args) => (isFurther(name) ? absent : port.switchReport(...args)),
    open: (route, incarnation) => port.open(route, incarnation),
    ...(port.share && port.tally && { share: port.share.bind(port), tally: port.tally.bind(port) }),
    remove: async (route) =>
      sharing.isStopping() || !isFurther(name)
        ? port.remove(route)
        : refused(refusal('route-unreadable', 'The route cannot be changed, and other replicas still need it.')),
  };
}
