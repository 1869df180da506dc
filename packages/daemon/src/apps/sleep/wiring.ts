import { type EngineApi, type FreezePort, type ServingTarget, type SleepPort } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { readRecord } from '../../core/records.ts';
import { admittedNodes } from '../../deploy/graph/admitted.ts';
import { recordedState } from '../removal/records.ts';
import type { SleepParts } from './api.ts';
import { ownLimitMs, relationsIn } from './relations.ts';
import { Sleeper } from './sleeper.ts';

/** How long a command waits for a service to wake. It then goes on, because it may be the fix for that service. */
const COMMAND_WAIT_MS = 20_000;

export interface DaemonSleep extends SleepParts, Pick<Sleeper, 'start' | 'stop' | 'look'> {
  readonly port: SleepPort;
  /** Wakes the service and runs `work`, even if the wake fails. `work` then reports what it lacks. */
  whileAwake<T>(target: string, work: () => Promise<T>): Promise<T>;
  /** Returns a wrapper of the engine that wakes the services that a command needs, and then submits it. */
  waking(): EngineApi;
}

/** Sets up sleeping. `engine` is a function, because creating the engine needs the sleep port. */
export function wireSleep(
  { fleet, store, machine, log }: DaemonContext,
  { hosts, routeSettings }: Drivers,
  stops: Pick<FreezePort, 'readHold'>,
  engine: () => EngineApi,
): DaemonSleep {
  const { local } = hosts;
  const { sleeping } = routeSettings;
  const listeners = new Set<(target: string) => void>();
  const hasArrivedAsleep = ({ replicas }: ServingTarget): boolean => replicas.some((one) => one.hasArrivedAsleep);
  const awaitsOrder = (): boolean =>
    fleet.last.fleet.region !== undefined &&
    engine()
      .serving()
      .some((one) => hasArrivedAsleep(one) && !sleeping.has(one.target));
  const isUsed = (): boolean =>
    sleeping.size > 0 ||
    awaitsOrder() ||
    [...fleet.last.fleet.bindings.values()].some(({ binding }) => ownLimitMs(binding));
  const relations = async () => relationsIn(fleet.last.fleet, await admittedNodes(store), machine.name);
  const sleeper = new Sleeper({
    ...machine,
    isUsed,
    relations,
    serving: () => engine().serving(),
    async isBusy(target) {
      const [record, hold] = await Promise.all([readRecord(store, 'target', target), stops.readHold(target)]);
      const isAtWork = record === null || record.queue.length + record.draining.length > 0 || record.restart !== null;
      return isAtWork || hold.kind !== 'absent' || (await engine().jobs(target)).some((job) => job.current !== null);
    },
    async isJobDue(target) {
      if (fleet.last.fleet.bindings.get(target)?.binding.region === undefined) return false;
      const nowMs = machine.clock.wallMs();
      return (await engine().jobs(target)).some((job) => job.current !== null || Date.parse(job.nextAt ?? '') <= nowMs);
    },
    traffic: () => local.router.metrics().then((read) => (read.kind === 'seen' ? read.value.routes : null)),
    memory: async () => (await local.headroomOf([])).memory,
    stored: () => sleeping,
    async store(target, sleep) {
      await routeSettings.setSleep(target, sleep);
      log.info({ part: 'sleep', target }, sleep?.phase ?? 'not asleep');
      for (const listener of listeners) listener(target);
    },
    async closeState(target) {
      const recorded = await recordedState(store, target);
      if (recorded !== null) await local.upkeep.closeState(target, recorded.state);
    },
    onFault: (err) => log.warn({ err, part: 'sleep' }, 'a service could not be put to sleep or woken'),
  });
  local.route.subscribe?.((event) => {
    if (event.kind === 'wanted' || event.kind === 'link') sleeper.look();
  });
  const phaseOf = (target: string) => sleeping.get(target)?.phase;
  async function whileAwake<T>(targets: readonly string[], work: () => Promise<T>, withinMs?: number): Promise<T> {
    const pin = await sleeper.pin(targets, withinMs);
    return work().finally(() => pin[Symbol.dispose]());
  }
  return {
    start() {
      engine().moves.subscribe(() => {
        if (awaitsOrder()) sleeper.look();
      });
      sleeper.start();
    },
    stop: () => sleeper.stop(),
    look: () => sleeper.look(),
    port: {
      orderFor(target, activation) {
        const sleep = sleeping.get(target);
        if (sleep === undefined || sleep.phase === 'drowsy' || !sleep.activations.includes(activation))
          return undefined;
        return sleep.phase === 'asleep' ? 'asleep' : 'waking';
      },
      subscribe: (listener) => void listeners.add(listener),
    },
    isAsleep: (target) => phaseOf(target) === 'asleep' || phaseOf(target) === 'waking',
    async keepAwake(target) {
      const pin = await sleeper.pin([target]);
      if (!pin.woken.ok) pin[Symbol.dispose]();
      return pin.woken.ok ? ok(pin) : pin.woken;
    },
    whileAwake: (target, work) => whileAwake([target], work),
    waking: () => ({
      ...engine(),
      runJob: (request) => whileAwake([request.target], () => engine().runJob(request), COMMAND_WAIT_MS),
      async submit(command) {
        if (!('target' in command) || !isUsed()) return engine().submit(command);
        // To end a service, Idunn needs only its database server, where it closes the service's login.
        const isEnding = command.kind === 'down' || command.kind === 'remove';
        const needed = isEnding ? ((await relations()).get(command.target)?.providers ?? []) : [command.target];
        return whileAwake(needed, () => engine().submit(command), COMMAND_WAIT_MS);
      },
    }),
  };
}
