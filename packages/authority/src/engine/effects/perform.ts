import { containerOf, isStaticPlan, type LaunchContract, type Plan, startKindOf, traitsOf } from '@idunn/config';
import { type Evidence, isWithin, type Json, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { standsAlone } from '../../decisions/checks/strategy.ts';
import type { Effect, EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import { usedState } from '../../model/replica-plan.ts';
import type { ChannelPort } from '../../ports/channel-port.ts';
import { rethrowSilence } from '../../ports/machine-link.ts';
import { type DroppedData } from '../../ports/migration-port.ts';
import { Journal } from '../journal.ts';
import { erase } from '../removal/erase.ts';
import { readShare, share } from '../rollout/rollout-ports.ts';
import { eraseSites, performSite } from '../site/perform-site.ts';
import { isChecked, type StateQuestions } from '../state/state-questions.ts';
import { startCompanion } from './companions.ts';
import { emptyRoute } from './empty-route.ts';
import { compareContracts } from './perform-contracts.ts';
import { awaitRequests, countInFlight, holdRoute } from './perform-hold.ts';
import { confirm, lease, openRole, performChannel } from './perform-lease.ts';
import { checkSharing, migration, readState } from './perform-migration.ts';
import { rehearse } from './perform-rehearsal.ts';
import { buildsOf } from './perform-replay.ts';
import { replaceKnownState, restore } from './perform-restore.ts';
import { endProcess, stopKept } from './perform-stop.ts';
import { anyPlanOf, type Performing, planOf, unfit } from './performing.ts';
import { restoreRoute } from './restore-route.ts';
import { admissionBeforeRestore, asLaunched, launchedPlanOf, startBefore, startedPlanOf } from './secret-values.ts';

/** Number of log lines attached to the refusal when a candidate dies. */
const LAST_LINES = 20;

/** Performs one effect. If a driver throws, returns its message as `driver-fault` and infers nothing else. */
export async function perform(context: Performing, effect: Effect, states?: StateQuestions): Promise<Outcome<unknown>> {
  try {
    const gone = states !== undefined && isChecked(effect) ? await states.before(context.target, effect) : null;
    if (gone !== null) return refused(gone);
    if (effect.kind !== 'replace-state' || states === undefined) return await carryOut(context, effect);
    return await replaceKnownState(context, effect, states);
  } catch (fault) {
    rethrowSilence(fault);
    const message = messageOf(fault);
    return refused(refusal('driver-fault', `${effect.kind}: ${message}`));
  }
}

async function carryOut(context: Performing, effect: Effect): Promise<Outcome<unknown>> {
  const { ports, machine, target, signal, progress } = context;
  switch (effect.kind) {
    case 'plan': {
      const { ref, retained, choices } = effect;
      const retainedRelease =
        retained === undefined ? {} : { retained: { ...retained, plan: await anyPlanOf(context, retained) } };
      const request = { target, ...(ref === null ? {} : { ref }), ...(choices === undefined ? {} : { choices }) };
      const order = { ...request, ...retainedRelease, progress, onInstall: context.onInstall };
      const planned = await (machine.release.planAny?.(order, signal) ?? machine.release.plan(order, signal));
      if (!planned.ok || isStaticPlan(planned.value.plan)) return planned;
      const launched = await asLaunched(context, planned.value.plan);
      const hasPreviousSecrets = launched !== planned.value.plan;
      const warning = await context.ports.planWarning?.(planned.value.plan, retained?.release, hasPreviousSecrets);
      const endsRestore = (await admissionBeforeRestore(context)) !== undefined;
      const possibleCause = await context.ports.possibleCause?.(planned.value.plan, { endsRestore });
      const value = {
        ...planned.value,
        ...(warning && { warningIfLive: warning }),
        ...(possibleCause && { possibleCause }),
      };
      if (effect.running === undefined) return ok(value);
      const { launch, state } = launched;
      const withLogin = state !== null && traitsOf(state).hasServer ? state : undefined;
      const changed = await machine.workload.secretsChanged?.(effect.running, launch, withLogin);
      const dropped = retained === undefined ? await droppedBy(context, launch) : [];
      return ok({ ...value, ...(changed === true && { otherSecrets: true }), ...(dropped.length > 0 && { dropped }) });
    }
    case 'materialize': {
      const staged = await machine.release.materialize(await anyPlanOf(context, effect), signal, progress);
      return staged.ok ? ok({ stage: staged.value.stage, fetchMs: staged.value.fetchMs }) : staged;
    }
    case 'seal': {
      const sealed = await machine.release.seal(await anyPlanOf(context, effect), signal, progress);
      if (!sealed.ok) return sealed;
      const { stepsMs, caveat, ...release } = sealed.value;
      return ok({ release, stepsMs, ...(caveat && { caveat }) });
    }
    case 'check-release':
      return (await machine.release.check?.(effect.release, effect.added, signal)) ?? unfit(effect);
    case 'compare-contracts':
      return compareContracts(context, effect);
    case 'rehearse':
      return rehearse(context, effect);
    case 'replay':
      return machine.replay?.(await buildsOf(context, effect), signal, progress) ?? unfit(effect);
    case 'read-state':
      return readState(context, effect);
    case 'rehearse-migration':
    case 'back-up':
    case 'migrate':
    case 'revoke-migration':
    case 'compare-state':
    case 'discard-undo':
      return migration(context, effect);
    case 'move-in': {
      const request = { plan: await planOf(context, effect.subject), release: effect.subject.release };
      return machine.migration?.moveIn?.({ ...request, step: effect.step }, signal) ?? unfit(effect);
    }
    case 'check-sharing':
      return checkSharing(context, effect);
    case 'verify-backup':
    case 'replace-state':
      return restore(context, effect);
    case 'start-companion':
      return startCompanion(context, effect, await planOf(context, effect.subject));
    case 'scale':
      return machine.workload.scale?.(effect.handle, effect.count) ?? unfit(effect);
    case 'stop-companions':
      return (
        (await machine.workload.stopCompanions?.(effect.activation, effect.names, effect.graceMs)) ?? ok('stopped')
      );
    case 'stage-route': {
      const { route } = await planOf(context, effect);
      return route === null ? unfit(effect) : machine.route.stage(target, route, effect.members);
    }
    case 'hold-route':
      return holdRoute(context, effect);
    case 'await-requests':
    case 'quiesce-route':
      return awaitRequests(context, effect);
    case 'share':
      return share(machine, effect);
    case 'read-share':
      return readShare(machine, effect.route);
    case 'release-route':
      return machine.route.release(effect.route);
    case 'publish-route':
      return machine.route.publish(effect.staged);
    case 'observe-route':
      return seenOr(await machine.route.observe(effect.route, effect.path, effect.host), {
        incarnation: null,
        status: null,
        body: null,
      });
    case 'in-flight': {
      const open = await countInFlight(context, effect);
      return open.kind === 'absent' ? ok(0) : seenOr(open, null);
    }
    case 'open-requests': {
      const { route, incarnation, withinMs } = effect;
      const open = await (machine.route.drain?.(route, incarnation, withinMs) ??
        machine.route.open(route, incarnation));
      return open.kind === 'absent' ? ok(0) : seenOr(open, null);
    }
    case 'empty-route': {
      const { route } = await planOf(context, effect);
      return route === null ? unfit(effect) : emptyRoute(machine.route, target, route);
    }
    case 'remove-route': {
      const { route } = await planOf(context, effect);
      return route === null ? unfit(effect) : machine.route.remove(route.name);
    }
    case 'restore-route':
      return restoreRoute(context, effect);
    case 'retire-spare': {
      const spare = (await new Journal(ports.store).read('continuity', target))?.value.spare ?? null;
      return spare === null
        ? ok('retired')
        : performWorkload(context, { kind: 'retire', activation: spare.activation });
    }
    case 'read-freeze': {
      const plan = effect.plan === null ? null : await context.library.anyPlan(effect.plan);
      return ok(await ports.freeze.read(target, plan?.steward ?? null));
    }
    case 'announce': {
      const { plan, release, migrates, leastStamp, beforeStages } = effect;
      return ports.home?.announce(target, { plan, release }, migrates, leastStamp, beforeStages) ?? unfit(effect);
    }
    case 'pin-copy': {
      const pinned = (await ports.home?.pin?.(target)) ?? unfit(effect);
      return pinned.ok ? ok('pinned') : pinned;
    }
    case 'order-replica':
      return ports.replicas?.order(effect.transaction, effect.replica, effect.order) ?? unfit(effect);
    case 'erase': {
      const sites = effect.part === 'files' ? await eraseSites(context) : null;
      return sites?.ok === false ? sites : erase(context, effect);
    }
    case 'install-site':
    case 'check-site':
    case 'flip-site':
    case 'serve-site':
    case 'withdraw-site':
    case 'prune-site':
      return performSite(context, effect);
    case 'confirm':
      return confirm(context, effect);
    case 'diagnosis':
      return ok(await diagnose(context, effect));
    case 'publish-expected':
    case 'publish-activation':
    case 'demote':
    case 'withdraw-expected':
      return performObserver(context, effect);
    case 'mint':
    case 'start':
    case 'observe-process':
    case 'retire':
      return performWorkload(context, effect);
    case 'end-process':
      return endProcess(context, effect);
    case 'stop-kept':
      return stopKept(context, effect);
    case 'open-channel':
    case 'echo':
    case 'relinquish':
    case 'withdraw':
      return performChannel(context, effect);
    case 'grant': {
      const start = await startBefore(context, effect);
      // A refusal of that start must not keep the lease from the old version (I9).
      if (start !== null) await performWorkload(context, start);
      return performChannel(context, effect);
    }
    case 'close-state': {
      const { state } = await planOf(context, effect);
      if (state !== null) await machine.upkeep?.closeState(target, state);
      return ok(null);
    }
    case 'mark-state':
      return machine.lease.mark?.(effect.state, effect.marking) ?? ok(null);
    case 'open-role':
      return openRole(context, effect);
    case 'lock-out':
      return machine.lease.lockOut?.(effect.state, effect.activation, effect.deadlineMs) ?? unfit(effect);
    case 'prepare-lease':
    case 'adopt-lease':
    case 'write-claim':
    case 'write-nonce':
    case 'swap':
      return lease(context, effect);
  }
}

/** Performs the effects that publish facts about an incarnation to the observer. */
async function performObserver(
  { ports, library, target }: Performing,
  effect:
    | EffectOf<'publish-expected'>
    | EffectOf<'publish-activation'>
    | EffectOf<'demote'>
    | EffectOf<'withdraw-expected'>,
): Promise<Outcome<unknown>> {
  const observer = ports.observerFor(target);
  switch (effect.kind) {
    case 'publish-expected': {
      const incarnation = await library.incarnation(effect.subject.incarnation);
      if (incarnation === null) throw new Error('the incarnation is not recorded');
      return observer.publishExpected(effect.subject.incarnation, incarnation.expected);
    }
    case 'publish-activation':
      return observer.publishActivation(effect.document, effect.observed);
    case 'demote':
      return observer.demote(effect.incarnation, effect.activation);
    case 'withdraw-expected':
      return observer.withdraw(effect.incarnation);
  }
}

/** Performs the effects that use the workload driver. */
async function performWorkload(
  context: Performing,
  effect: EffectOf<'mint'> | EffectOf<'start'> | EffectOf<'observe-process'> | EffectOf<'retire'>,
): Promise<Outcome<unknown>> {
  const { machine, library, target } = context;
  const { workload } = machine;
  switch (effect.kind) {
    case 'mint': {
      const { subject, activation } = effect;
      const plan = await launchedPlanOf(context, subject);
      const incarnation = await library.incarnation(subject.incarnation);
      if (incarnation === null) throw new Error('the incarnation is not recorded');
      return workload.mint({
        requestId: activation,
        activation,
        incarnation: subject.incarnation,
        expected: incarnation.expected,
        launch: plan.launch,
        state: usedState(plan),
        health: plan.health,
        start: startKindOf(plan),
        ...(effect.ahead === true ? { ahead: true } : {}),
        ...(plan.roots?.runtime !== undefined && { runtimeRoot: plan.roots.runtime }),
        takenPorts: plan.launch.endpoint === null ? [] : await takenPortsFor(context, plan),
      });
    }
    case 'start': {
      const { kind: _, subject, document, ...size } = effect;
      const plan = await startedPlanOf(context, subject, document.activation);
      const request = {
        requestId: document.activation,
        target,
        activation: document,
        release: subject.release,
        launch: plan.launch,
        state: usedState(plan),
        start: startKindOf(plan),
        ...size,
      };
      const started = await workload.start(request);
      if (started.ok) workload.watch(started.value);
      return started;
    }
    case 'observe-process':
      return seenOr(await workload.observe(effect.handle, effect.release), null);
    case 'retire':
      await machine.channel.close(effect.activation);
      await workload.retire(target, effect.activation);
      return ok('retired');
  }
}

/** The data of a recipe's running containers that this launch would lack. A new store is filled with its files. */
async function droppedBy({ machine, target }: Performing, launch: LaunchContract): Promise<readonly DroppedData[]> {
  const stores = containerOf(launch)?.stores;
  const found = (stores && (await machine.ownData?.(target))) ?? [];
  return found.filter(({ path }) => !stores?.some(({ mount }) => isWithin(path, mount)));
}

async function diagnose(
  { machine, target }: Performing,
  { activation, correlation, process }: EffectOf<'diagnosis'>,
): Promise<EffectResult<'diagnosis'>> {
  const exit = process !== undefined ? null : await machine.workload.lastExit(activation);
  return {
    exit,
    ...(exit !== null && (await machine.workload.wasOutOfMemory?.(activation)) && { isOutOfMemory: true }),
    log: await machine.workload.logTail(target, activation, LAST_LINES, process),
    presence: lastPresence(machine.channel, activation) ?? relayed(correlation),
    reading: (await machine.channel.lastReading?.(activation)) ?? null,
  };
}

function lastPresence(channel: ChannelPort, activation: string): Json {
  const read = channel.presence(activation);
  if (read.kind !== 'seen') return null;
  const { state, epoch, detail, pid, instance } = read.value.presence;
  // For a set of pods, omit the pid, which is the signer's, and the detail, which repeats the refusal or the probe.
  return instance === undefined ? { state, epoch, detail, pid } : { state, epoch };
}

const relayed = (correlation: EffectOf<'diagnosis'>['correlation']): Json =>
  correlation === null || correlation.present === null
    ? null
    : { state: correlation.present.state, epoch: correlation.present.epoch };

const seenOr = <T, D>(evidence: Evidence<T>, otherwise: D): Outcome<T | D> => {
  if (evidence.kind === 'seen') return ok(evidence.value);
  return evidence.kind === 'absent' ? ok(otherwise) : refused(refusal('evidence-unknown', evidence.because));
};

/**
 * If the incumbent stops before the candidate starts, its port can be reused. The exception is an operator's proxy,
 * which forwards to any process on a member's port: a candidate there would serve before it is verified (I3).
 */
async function takenPortsFor({ machine, target, takenPorts }: Performing, plan: Plan): Promise<readonly number[]> {
  if (!standsAlone(plan)) return takenPorts(null);
  if (plan.route?.proxy === undefined) return takenPorts(target);
  const served = await machine.route.read(plan.route.name);
  if (served.kind !== 'seen' || served.value.amiss !== undefined) return takenPorts(null);
  return [...takenPorts(target), ...served.value.members.map(({ backend }) => backend.port)];
}
