import type { LinkPort, RouteEvent, RouteMember, RoutePort, ShareOrder } from '@idunn/authority';
import {
  absent,
  type Clock,
  type Evidence,
  type Ids,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  type Timers,
  Turns,
  unknown,
} from '@idunn/kernel';
import { ControlLink, type HelperAnswer, outcomeOf } from '@idunn/kernel/helper';
import {
  type Answers,
  type Ask,
  type Hello,
  type MemberProcess,
  type Notice,
  type Operation,
  PROTOCOL,
  type RouterMetrics,
  routerProgram,
  type SampledLogin,
  type StampHeard,
} from '@idunn/router';
import { HelperSupervisor, hungAt, withOutdated } from '@idunn/system';
import { requestThroughRoute } from './observe.ts';

export interface RouterDriverOptions {
  /** The router's argv, without its options. Defaults to this installation's router. */
  readonly program?: readonly [string, ...string[]];
  readonly fleet: string;
  readonly controlSocket: string;
  readonly stateFile: string;
  readonly logFile: string;
  /** Called with the process id of each router that is started. */
  readonly onSpawn?: (pid: number) => void;
  /** A digest of the installed build, used to detect that the running router is from another build. */
  readonly build?: string;
  /** Redacts an activation's secrets from a text that goes into messages and history (F30). */
  readonly redact: (activation: string, text: string) => Promise<string>;
  /**
   * Returns the process that must own an activation's listener. If this option is absent or returns `null`, the router
   * sends to any process that listens there. `null` is for a container with its own network.
   */
  readonly processOf?: (activation: string) => Promise<MemberProcess | null>;
  /**
   * Whether the router may open idle connections to an activation before the switch. They would block the health checks
   * of a program that serves one connection at a time.
   */
  readonly takesIdleConnections?: (activation: string) => Promise<boolean>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

export interface RouterStatus extends Hello {
  /** True if the running router is from a different build than the installed one. */
  readonly outdated: boolean;
}

interface RouterProtocol {
  readonly asks: { readonly [O in Operation]: Ask<O> };
  readonly answers: Answers;
  readonly notice: Notice;
}

type RegionOperation = Extract<Operation, `${'region' | 'forward'}-${string}`>;

/** The router's operations that concern other routers: in a region, and for a service that moves outside one. */
export interface RegionLink {
  readonly call: <O extends RegionOperation>(op: O, ask: Ask<O>) => Promise<Outcome<Answers[O]>>;
  subscribe(listener: (heard: StampHeard) => void): void;
}

type Offered = 'drain' | 'openOlderThan' | 'quiesce' | 'subscribe' | 'share' | 'tally';

/** The route port on the built-in router. */
export interface RouterDriver extends Omit<RoutePort, Offered>, Required<Pick<RoutePort, Offered>> {
  /**
   * Connects to the fleet's router, starting it when none runs, and from then on keeps it running. Concurrent calls
   * share one attempt.
   */
  ensure(): Promise<Outcome<RouterStatus>>;
  /**
   * Like `ensure`, but for status queries. Returns within two seconds, while the attempt continues in the background.
   */
  look(): Promise<Outcome<RouterStatus>>;
  /**
   * Tells the router that a member without a known process has ended. If the message is lost, the router is told at the
   * next connection.
   */
  markEnded(activation: string): Promise<void>;
  /**
   * Lets these websites of a route keep answering during a hold, and after `markEnded`. It lasts until the next call,
   * publication or release.
   */
  spare(route: string, websites: readonly string[]): Promise<Outcome<'spared'>>;
  /** Reads every certificate file of every route again. */
  reloadCertificates(): Promise<Outcome<'reloaded'>>;
  /** Reloads the route settings file of one target, or of every target if `target` is `null`. */
  reloadSettings(target: string | null): Promise<Outcome<'reloaded'>>;
  /** The target's sample of logged-in requests, which holds credentials (S1). `absent` if the router keeps none. */
  logins(target: string): Promise<Evidence<readonly SampledLogin[]>>;
  /** The router's counters, for metrics; `unknown` while it does not answer. */
  metrics(): Promise<Evidence<RouterMetrics>>;
  /** Ends the router itself: it stops listening and lets open requests end. */
  stop(): Promise<Outcome<'stopping'>>;
  readonly link: LinkPort;
  readonly region: RegionLink;
  /** Disconnects from the router, which keeps serving. */
  close(): void;
}

/** Timeouts within which a healthy router replies, even on a busy disk. */
const ANSWER_MS = 2_000;
const DURABLE_ANSWER_MS = 15_000;
const OBSERVE_MS = 5_000;
/** Timeout for replacing the router. Covers the successor's startup and everything that it waits for. */
const SUCCEED_MS = 20_000;
/** The batch size that fits into one line of the control socket. */
const IDENTIFIED_AT_ONCE = 1_000;
const ROUTER = { name: 'router', unreachable: 'router-unreachable', lost: 'router-answer-lost' } as const;

export function createRouterDriver(options: RouterDriverOptions): RouterDriver {
  const { timers, ids, processOf } = options;
  const { fleet, controlSocket, stateFile, logFile, build = 'unknown', program = routerProgram() } = options;
  const listeners = new Set<(event: RouteEvent) => void>();
  const hearers = new Set<(heard: StampHeard) => void>();
  const shares = new Turns();
  const tell = (event: RouteEvent | StampHeard): void => {
    if (event.kind === 'heard') for (const hearer of hearers) hearer(event);
    else for (const listener of listeners) listener(event);
  };
  const link = new ControlLink<RouterProtocol>({
    ...ROUTER,
    controlSocket,
    greeting: { protocol: PROTOCOL, fleet },
    timers,
    state(state) {
      tell({ kind: 'link', state });
      if (state === 'down') supervisor.lost();
      // A failed attempt is repeated at the next connection.
      else void identify().catch(() => undefined);
    },
    notice: ({ event }) => tell(event),
  });
  const words = ['--fleet', fleet, '--control', controlSocket, '--state', stateFile, '--log', logFile];
  // Keep the router running, because its death is an outage of every route.
  const supervisor = new HelperSupervisor<RouterProtocol>({
    link,
    launch: {
      name: 'router',
      argv: [...program, ...words, '--build', build, '--notify'],
      files: [controlSocket, stateFile],
      logFile,
      failed: 'router-start-failed',
      onSpawn: options.onSpawn,
    },
    codes: { unreachable: 'router-unreachable', alreadyRunning: 'router-already-running' },
    async replace(hello) {
      if (hello.build === build) return 'stays';
      const answer = await link.call('succeed', { program: [...program], build }, SUCCEED_MS);
      return answer.kind === 'lost' ? 'asked' : 'stays';
    },
    // Do not kill a hung router. It may recover, and killing it would end the connections that it carries.
    hung: { find: hungAt(controlSocket, options.clock).find },
    timers,
  });

  /** Sends the router the processes of the members that it inherited from a router of an earlier build. */
  async function identify(): Promise<void> {
    if (processOf === undefined) return;
    for (const left = [...(link.hello?.unidentified ?? [])]; left.length > 0;) {
      const processes: Record<string, MemberProcess> = {};
      for (const activation of left.splice(0, IDENTIFIED_AT_ONCE)) {
        const process = await processOf(activation);
        if (process !== null) processes[activation] = process;
      }
      await link.call('identify', { processes }, DURABLE_ANSWER_MS);
    }
  }

  /** A router of an earlier build may still be serving, and refuses unknown fields. So omit `process` for it. */
  async function withProcess(member: RouteMember): Promise<RouteMember & { readonly process?: MemberProcess }> {
    if (processOf === undefined || (link.hello !== null && link.hello.unidentified === undefined)) return member;
    const process = await processOf(member.activation);
    return process === null ? member : { ...member, process };
  }

  /**
   * Asks the router to connect to the members before the switch. That only shortens the pause, so nobody waits for the
   * answer, and a router of an earlier build may refuse.
   */
  async function connectAhead(route: string, members: readonly RouteMember[]): Promise<void> {
    for (const { activation } of members) if ((await options.takesIdleConnections?.(activation)) !== true) return;
    await link.call('connect-ahead', { route }, ANSWER_MS);
  }

  /** True if the running router is from another build and did not understand the request. */
  const isUnknownTo = (answer: HelperAnswer<unknown>): boolean =>
    answer.kind === 'refused' && answer.refusal.code === 'router-request-invalid' && link.hello?.build !== build;

  async function share(route: string, given: ShareOrder | null): Promise<Outcome<'shared'>> {
    const order = given && { ...given, candidate: await withProcess(given.candidate) };
    const answer = await link.call('share', { route, order }, ANSWER_MS);
    if (!isUnknownTo(answer)) return outcomeOf(answer, ROUTER);
    if (order === null) return ok('shared');
    return refused(refusal('router-outdated', `The running router is of another build and cannot share ${route}.`));
  }

  return {
    capabilities: { holdsRequests: true, countsOpenRequests: true, identifiesMember: true },
    link: supervisor,
    region: {
      async call(op, ask) {
        const answer = outcomeOf(await link.call(op, ask as never, DURABLE_ANSWER_MS), ROUTER);
        const isOutdated = link.hello !== null && link.hello.build !== build;
        if (answer.ok || answer.refusal.code !== 'router-request-invalid' || !isOutdated) return answer;
        return refused(
          refusal('router-outdated', 'The running router is of another build, which knows no other routers.'),
        );
      },
      subscribe: (hearer) => void hearers.add(hearer),
    },
    async ensure() {
      return withOutdated(await supervisor.ensure(), build);
    },
    async look() {
      return withOutdated(await supervisor.look(), build);
    },
    async read(route) {
      return evidence(await link.call('read', { route }, ANSWER_MS));
    },
    async stage(target, contract, members) {
      const ask = { target, contract, members: await Promise.all(members.map(withProcess)) };
      const staged = outcomeOf(await link.call('stage', ask, DURABLE_ANSWER_MS), ROUTER);
      if (staged.ok && members.length > 0) connectAhead(contract.name, members).catch(() => undefined);
      // Every router refuses a contract with an unknown field, so none serves a route that it misreads.
      const isOutdated = link.hello !== null && link.hello.build !== build;
      if (staged.ok || staged.refusal.code !== 'router-request-invalid' || !isOutdated) return staged;
      const reason = `The running router is of another build and cannot serve route ${contract.name}.`;
      return refused(refusal('router-outdated', `${reason} ${staged.refusal.reason}`));
    },
    async hold(route, termMs, more) {
      const answer = await link.call('hold', { route, termMs, ...more }, ANSWER_MS);
      return outcomeOf(isUnknownTo(answer) ? await link.call('hold', { route, termMs }, ANSWER_MS) : answer, ROUTER);
    },
    async release(route) {
      return outcomeOf(await link.call('release', { route }, ANSWER_MS), ROUTER);
    },
    async publish(staged) {
      const answer = outcomeOf(await link.call('publish', staged, ANSWER_MS), ROUTER);
      return answer.ok ? ok('published') : answer;
    },
    async observe(route, path, host, website) {
      if (path === null) {
        const reached = evidence(await link.call('observe-stream', { route }, OBSERVE_MS));
        if (reached.kind === 'seen') return seen({ incarnation: reached.value.incarnation, status: null, body: null });
        return reached.kind === 'absent' ? unknown('no member could be connected to') : reached;
      }
      const nonce = ids.fresh('observe');
      const [read, registered] = await Promise.all([
        link.call('read', { route }, ANSWER_MS),
        link.call('expect-observation', { route, nonce, ...(website && { website }) }, ANSWER_MS),
      ]);
      const state = evidence(read);
      if (state.kind !== 'seen') return state;
      if (registered.kind !== 'value') return unknown(because(registered));
      const asked = website ? state.value.websites?.find(({ name }) => name === website) : state.value;
      if (asked === undefined) return unknown(`the route has no website ${website}`);
      const glimpse = await requestThroughRoute(asked, { path, host }, nonce, OBSERVE_MS, timers);
      const taken = evidence(await link.call('take-observation', { nonce }, ANSWER_MS));
      if (taken.kind === 'unknown') return taken;
      if (taken.kind === 'absent') {
        const itself = 'no member answered: the router answered by itself';
        return unknown(glimpse.kind === 'failed' ? glimpse.because : itself);
      }
      const { member, status } = taken.value;
      const said = glimpse.kind === 'answered' ? glimpse.body : null;
      const body = said === null ? null : await options.redact(member.activation, said);
      return seen({ incarnation: member.incarnation, status, body });
    },
    async open(route, incarnation) {
      return evidence(await link.call('open', { route, incarnation }, ANSWER_MS));
    },
    async quiesce(route, options) {
      return evidence(await link.call('quiesce', { route, ...options }, ANSWER_MS));
    },
    async openOlderThan(route, ageMs) {
      return evidence(await link.call('open-older', { route, ageMs }, ANSWER_MS));
    },
    async drain(route, incarnation, withinMs) {
      return evidence(await link.call('drain', { route, incarnation, withinMs }, ANSWER_MS));
    },
    async shun(route, activations) {
      return outcomeOf(await link.call('shun', { route, activations: [...activations] }, ANSWER_MS), ROUTER);
    },
    // The engine repeats a rollout's share. Serialize the calls, so that a slow repeat cannot revive an ended one.
    share: (route, order) => shares.take(route, () => share(route, order)),
    async tally(route) {
      const answer = await link.call('tally', { route }, ANSWER_MS);
      return isUnknownTo(answer) ? absent : evidence(answer);
    },
    async remove(route) {
      return outcomeOf(await link.call('remove', { route }, DURABLE_ANSWER_MS), ROUTER);
    },
    async switchReport(route, withinMs) {
      const ask = withinMs === undefined ? { route } : { route, withinMs };
      return evidence(await link.call('switch-report', ask, ANSWER_MS));
    },
    async markEnded(activation) {
      await link.call('identify', { processes: { [activation]: 'gone' } }, DURABLE_ANSWER_MS);
    },
    async spare(route, websites) {
      return outcomeOf(await link.call('spare', { route, websites: [...websites] }, ANSWER_MS), ROUTER);
    },
    async reloadCertificates() {
      return outcomeOf(await link.call('reload-certificates', {}, DURABLE_ANSWER_MS), ROUTER);
    },
    async reloadSettings(target) {
      const answer = await link.call('reload-settings', { target }, DURABLE_ANSWER_MS);
      if (!isUnknownTo(answer)) return outcomeOf(answer, ROUTER);
      return refused(refusal('router-outdated', 'The running router is of another build, which knows no maintenance.'));
    },
    async logins(target) {
      const answer = await link.call('logins', { target }, ANSWER_MS);
      return isUnknownTo(answer) ? absent : evidence(answer);
    },
    async metrics() {
      return evidence(await link.call('metrics', {}, ANSWER_MS));
    },
    async stop() {
      supervisor.letGo();
      return outcomeOf(await link.call('stop', {}, ANSWER_MS), ROUTER);
    },
    subscribe(listener) {
      listeners.add(listener);
    },
    close() {
      supervisor.letGo();
      link.close();
    },
  };
}

function because(answer: Exclude<HelperAnswer<unknown>, { kind: 'value' }>): string {
  return answer.kind === 'refused' ? answer.refusal.reason : answer.because;
}

/** A refused query is `unknown`, not `absent` (I10). */
function evidence<T>(answer: HelperAnswer<T>): Evidence<NonNullable<T>> {
  if (answer.kind !== 'value') return unknown(because(answer));
  return answer.value === null || answer.value === undefined ? absent : seen(answer.value);
}
