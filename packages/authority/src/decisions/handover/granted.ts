// The steps of a handover after the lease has moved: deliver the grant, wait until the successor is Ready, and move the
// route.

import type { Plan } from '@idunn/config';
import { type Refusal, refusal, seen } from '@idunn/kernel';
import { type WaitCode } from '@idunn/kernel/messages';
import { isFurther } from '../../model/replica-name.ts';
import { exited } from '../candidate/launch.ts';
import { judgePresence } from '../checks/judge-presence.ts';
import { memberOf, routeNames } from '../checks/member.ts';
import { currentReceipt } from '../checks/receipt.ts';
import { otherBinary } from '../checks/sealed.ts';
import { type Wait, wait } from '../steps/decision.ts';
import type { EffectOf, EffectResult } from '../steps/effects.ts';
import { answerTo, can, type DeployEvidence, incarnationOf } from '../steps/evidence.ts';
import {
  bestEffort,
  type FallibleSteps,
  fail,
  failOn,
  type RetryOptions,
  repeat,
  retryForever,
  type Steps,
} from '../steps/steps.ts';
import { amend, currentLaunch, type HandoverContext } from './progress.ts';
import { type StartStatus, startReportOf } from './start-report.ts';

const REMEDY = 'idunn logs shows what it does';
const waitingFor = ({ untilMs }: HandoverContext, what: string): RetryOptions => ({ what, remedy: REMEDY, untilMs });
const waitFor = ({ untilMs }: HandoverContext, what: string, code?: WaitCode): Wait =>
  wait(what, REMEDY, { code, untilMs, wakeAtMs: untilMs });

/** Idunn pushes the grant to the one process whose key the lease connection proved (I5). */
export function* grant(h: HandoverContext, epoch: number | null): FallibleSteps {
  const { e, plan } = h;
  const { id, handle } = currentLaunch(h);
  if (epoch === null || plan.state === null) return;
  const open = { kind: 'open-channel', handle } as const;
  const overlap = h.handover.overlaps && { overlaps: h.handover.overlaps };
  const push = { kind: 'grant', grant: { activation: id, stateId: plan.state.stateId, epoch, ...overlap } } as const;
  const pushed = answerTo(e, push)?.outcome;
  // A gate opens only once. An incumbent that survived an abandoned handover must be relaunched (I9).
  if (pushed?.ok === false && pushed.refusal.code === 'gate-opened-otherwise') yield fail(pushed.refusal);

  const connecting = waitingFor(h, 'the lease connection');
  yield* retryForever(e, open, connecting);
  if (foundNoConnection(e, open, push)) yield repeat(e, open, connecting);
  yield* retryForever(e, push, waitingFor(h, 'the delivery of the grant'));
}

/** True if the connection closed after it was opened and before the grant. */
function foundNoConnection(e: DeployEvidence, open: EffectOf<'open-channel'>, grant: EffectOf<'grant'>): boolean {
  const [opened, granted] = [answerTo(e, open), answerTo(e, grant)];
  if (opened === undefined || granted === undefined || granted.outcome.ok) return false;
  return granted.outcome.refusal.code === 'channel-closed' && opened.atMs <= granted.atMs;
}

/**
 * Waits until the gated launcher, now granted, has become the program. Then checks the running program against the
 * sealed release, and publishes it to the observer (I2, I4).
 */
export function* passGate(h: HandoverContext): FallibleSteps {
  const launch = currentLaunch(h);
  if (launch.observed.gate !== 'waiting') return;
  const { e, plan } = h;

  const { subject } = h.handover.successor;
  const look = { kind: 'observe-process', handle: launch.handle, release: subject.release } as const;
  const looking = waitingFor(h, `${launch.id} to run behind its gate`);
  const observed = yield* retryForever(e, look, looking);
  if (observed === null) return yield fail(exited(launch.id));
  if (observed.gate === 'waiting') yield repeat(e, look, looking);

  const { release } = incarnationOf(e, subject.incarnation);
  const back = h.handover.direction === 'back';
  yield* failOn(otherBinary({ plan, release, back }, launch.handle, observed));

  const publication = { kind: 'publish-activation', document: launch.document, observed } as const;
  const what = 'the observer to accept the running process';
  // A rollback needs no observer. If the observer is unreachable, continuity publishes the activation later.
  yield* back ? bestEffort(e, publication, what, 1) : retryForever(e, publication, waitingFor(h, what));
  yield amend(h, { successor: { subject, launch: { ...launch, observed } } });
}

/** Waits for the successor's signed `active` presence under exactly the granted epoch. */
export function* awaitActive(h: HandoverContext, epoch: number | null): FallibleSteps {
  const { e, handover } = h;
  const launch = currentLaunch(h);
  const back = handover.direction === 'back';
  const judged = judgePresence(e, h.plan, launch.id, { granted: epoch, ...(back ? { brought: launch } : {}) });
  if (judged.kind === 'wrong') yield fail(judged.why);
  if (judged.kind === 'active') return;
  // For a target without state, a receipt from before the observer disconnected is also proof.
  if (judged.kind === 'silent' && epoch === null && currentReceipt(e, handover)?.epoch === null) return;

  const what = `${launch.id} to be active`;
  if (back && epoch === null) {
    // No grant has opened the connection, and a rollback does not use the observer (I4).
    yield* retryForever(e, { kind: 'open-channel', handle: launch.handle }, { ...waitingFor(h, what), code: 'active' });
  }
  const report = startReportOf(h);
  if (report === null) return yield waitFor(h, what, 'active');
  const waiting = waitFor(h, `${what}: ${report.text}`, 'containers');
  if (!report.isStalled) yield waiting;
  // A return and a restart give way by their own rules, because they have no version to go back to.
  if (!h.persistent && e.target.queue.length > 1) yield fail(superseded(h, report));
  const { target } = h.plan;
  const remedy = `Find the cause with idunn logs ${target}. Then idunn up, env set or down ends this start`;
  yield { ...waiting, remedy, hasFault: true };
}

const superseded = ({ plan }: HandoverContext, { text }: StartStatus): Refusal =>
  refusal('candidate-never-active', `Idunn ended it for a later command, because ${text}.`, {
    remedy: `idunn status ${plan.target} shows how the later command goes.`,
  });

/** A deployment needs the observer's Ready receipt for this activation and epoch. Undoing one does not (I4). */
export function* awaitReady(h: HandoverContext, epoch: number | null): Steps {
  if (h.handover.direction === 'back' || currentReceipt(h.e, h.handover)?.epoch === epoch) return;
  yield waitFor(h, 'the observer’s Ready receipt', 'observer-confirmation');
}

/**
 * Points the route at the successor. In a forward handover, the step is done once the route names the successor, even
 * if the proxy's reply was lost. A rollback always stages the route again, because that invalidates a forward
 * publication that may still reach the proxy (I3).
 */
export function* publishRoute(h: HandoverContext): Steps {
  const { e, handover, untilMs } = h;
  const { id, document } = currentLaunch(h);
  if (h.plan.route === null || (handover.direction === 'forward' && routeNames(e.route, id))) return;
  const { subject } = handover.successor;
  const stage = { kind: 'stage-route', plan: subject.plan, members: [memberOf(subject, document)] } as const;
  const staged = yield* retryForever(e, stage, { what: 'the proxy to validate the route', untilMs });
  const publication = { kind: 'publish-route', staged } as const;
  const publishing = { what: 'the proxy to publish the route', untilMs };
  if (wasNotPublished(h, publication)) yield repeat(e, stage, publishing);
  yield* retryForever(e, publication, publishing);
}

/** The number of contradicting observations that override the proxy's report of a successful publication. */
const CONTRADICTIONS = 2;

/** True if the proxy lost the staged route, or was repeatedly seen serving another launch after it reported success. */
function wasNotPublished({ e, handover }: HandoverContext, publication: EffectOf<'publish-route'>): boolean {
  const published = answerTo(e, publication);
  if (published === undefined) return false;
  if (!published.outcome.ok) return published.outcome.refusal.code === 'route-stage-unknown';

  const { subject, launch } = handover.successor;
  const laterResult = <K extends 'observe-route' | 'confirm'>(effect: EffectOf<K>): EffectResult<K> | null => {
    const answered = answerTo<K>(e, effect);
    const isConfirmed = answered !== undefined && answered.atMs > published.atMs && answered.attempts >= CONTRADICTIONS;
    return isConfirmed && answered.outcome.ok ? answered.outcome.value : null;
  };

  const observed = laterResult<'observe-route'>({ kind: 'observe-route', route: '', path: null });
  const route = laterResult<'confirm'>({ kind: 'confirm', plan: subject.plan, activation: launch.id })?.route ?? null;
  const namesAnother = route !== null && !routeNames(seen(route), launch.id);
  return namesAnother || (can(e).identifiesMember && observed !== null && observed.incarnation !== subject.incarnation);
}

/** A request through the proxy must reach the successor, because a proxy may lag behind its configuration. */
export function* observeRoute({ tx, e, plan, handover, untilMs }: HandoverContext): Steps {
  const { route, health } = plan;
  // The request goes to the first website, which a further replica may lack. The admission still reads the route.
  if (route === null || (route.websites !== undefined && isFurther(tx.target))) return;
  // A cluster's API server passes on only HTTP/1.1, so an h2c service there is checked like a TCP stream.
  const isStream = route.protocol === 'tcp' || (can(e).runsPods === true && route.serviceProtocol === 'h2c');
  const path = isStream ? null : (health.path ?? '/');
  const host = health.kind === 'attended' && health.probe.kind === 'http' ? health.probe.headers?.['host'] : undefined;
  const effect = { kind: 'observe-route', route: route.name, path, ...(host === undefined ? {} : { host }) } as const;
  const what = 'the proxy to be seen serving the new member';
  const { incarnation, status } = yield* retryForever(e, effect, { what, untilMs });

  const reached = can(e).identifiesMember
    ? incarnation === handover.successor.subject.incarnation
    : incarnation !== null;
  if (reached && (isStream || isServedStatus(plan, status))) return;
  const answered = `it answered ${status ?? 'nothing'} from ${incarnation ?? 'nobody'}`;
  yield repeat(e, effect, { what: `${what}: ${answered}`, untilMs });
}

/** Whether the status shows that the service answers. Any status does if the health contract defines no request. */
function isServedStatus({ health }: Plan, status: number | null): boolean {
  if (status === null) return false;
  if (health.path === null) return true;
  const probe = health.kind === 'attended' ? health.probe : null;
  const passesProbe = probe?.kind === 'http' && probe.path === health.path && probe.statuses.includes(status);
  // A status of 500 or above never counts, because it may come from the proxy itself.
  return (status >= 200 && status < 300) || (passesProbe && status < 500);
}
