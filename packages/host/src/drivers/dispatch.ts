// Joins the drivers of a host into one. Each call goes to the driver of its service.
import { absent, type Evidence, seen } from '@idunn/kernel';
import { withCopyProgress } from '@idunn/kernel/helper';
import type { DriverChoice, DriverUpkeep, DriverWorkload, LinuxServiceDriver, ServiceDriver } from './port.ts';

/**
 * Joins the lists of all drivers. If one cannot tell, neither can the host. Without any list the answer stays `absent`,
 * because an empty list would claim that nothing runs (I10).
 */
function joined<T>(answers: readonly Evidence<readonly T[]>[]): Evidence<readonly T[]> {
  const lists = answers.flatMap((answer) => (answer.kind === 'seen' ? [answer.value] : []));
  return answers.find(({ kind }) => kind === 'unknown') ?? (lists.length === 0 ? absent : seen(lists.flat()));
}

export const dispatchDrivers = (choice: DriverChoice<ServiceDriver>): ServiceDriver => ({
  workload: workloadOf(choice),
  channel: channelOf(choice),
  upkeep: upkeepOf(choice),
});

function workloadOf({ all, ofPlan, ofRecord }: DriverChoice<ServiceDriver>): DriverWorkload {
  const of = (activation: string, target?: string) => ofRecord({ activation, ...(target && { target }) }).workload;
  return {
    mint: (request) => ofPlan(request).workload.mint(request),
    start: (request) => ofPlan(request).workload.start(request),
    rehearse: (request, signal, progress) =>
      withCopyProgress(progress, () => ofPlan(request).workload.rehearse(request, signal, progress)),
    strayDatabases: (request, activation) => ofPlan(request).workload.strayDatabases(request, activation),
    observe: (handle, release) => ofRecord(handle).workload.observe(handle, release),
    confirm: (handle, release) => ofRecord(handle).workload.confirm(handle, release),
    disagreement: (handle) => ofRecord(handle).workload.disagreement(handle),
    stop: (handle, ...rest) => ofRecord(handle).workload.stop(handle, ...rest),
    watch: (handle) => ofRecord(handle).workload.watch(handle),
    find: (target, activation) => of(activation, target).find(target, activation),
    isParentGone: (target, activation) => of(activation, target).isParentGone(target, activation),
    retire: (target, activation) => of(activation, target).retire(target, activation),
    logTail: (target, activation, ...rest) => of(activation, target).logTail(target, activation, ...rest),
    startWarnings: (activation) => of(activation).startWarnings(activation),
    secretsChanged: (activation, ...rest) => of(activation).secretsChanged(activation, ...rest),
    lastExit: (activation) => of(activation).lastExit(activation),
    wasOutOfMemory: (activation) => of(activation).wasOutOfMemory(activation),
    stopKept: (target, ...rest) => ofRecord({ target }).workload.stopKept(target, ...rest),
    removeStopped: (target) => ofRecord({ target }).workload.removeStopped(target),
    running: async (target) => joined(await Promise.all(all.map(({ workload }) => workload.running(target)))),
    launched: async () => joined(await Promise.all(all.map(({ workload }) => workload.launched()))),
    subscribe: (listener) => all.forEach(({ workload }) => workload.subscribe(listener)),
  };
}

function channelOf({ all, ofRecord }: DriverChoice<ServiceDriver>): ServiceDriver['channel'] {
  const of = (activation: string) => ofRecord({ activation }).channel;
  return {
    open: (handle) => ofRecord(handle).channel.open(handle),
    presence: (activation) => of(activation).presence(activation),
    listened: (activation) => of(activation).listened(activation),
    echo: (activation, ...rest) => of(activation).echo(activation, ...rest),
    relinquish: (activation, ...rest) => of(activation).relinquish(activation, ...rest),
    withdraw: (activation, ...rest) => of(activation).withdraw(activation, ...rest),
    grant: (activation, grant) => of(activation).grant(activation, grant),
    lastReading: (activation) => of(activation).lastReading(activation),
    close: (activation) => of(activation).close(activation),
    prepareToAttend: async () => void (await Promise.all(all.map(({ channel }) => channel.prepareToAttend()))),
    subscribe: (listener) => all.forEach(({ channel }) => channel.subscribe(listener)),
  };
}

const upkeepOf = ({ all, ofPlan, ofRecord }: DriverChoice<ServiceDriver>): DriverUpkeep => ({
  attended: async (target) => (await Promise.all(all.map(({ upkeep }) => upkeep.attended(target)))).flat(),
  // A static release has no activation.
  audit: (target, request, signal) =>
    ofRecord({ activation: request.activation ?? '' }).upkeep.audit(target, request, signal),
  removeState: (target, state) => ofPlan({ state }).upkeep.removeState(target, state),
  removeFiles: (target, files) => ofRecord({ target }).upkeep.removeFiles(target, files),
});

export const dispatchLinuxDrivers = ({
  all,
  ofPlan,
  ofRecord,
}: DriverChoice<LinuxServiceDriver>): LinuxServiceDriver => ({
  exec: { start: (orders) => ofPlan(orders).exec.start(orders) },
  migration: {
    rehearse: (change, signal, progress) =>
      withCopyProgress(progress, () => ofPlan(change.plan).migration.rehearse(change, signal, progress)),
    inspect: (change, signal) => ofPlan(change.plan).migration.inspect(change, signal),
    replay: (change, signal) => ofPlan(change.plan).migration.replay(change, signal),
    backUp: (grant, ...rest) => ofPlan(grant.plan).migration.backUp(grant, ...rest),
    run: (grant, signal) => ofPlan(grant.plan).migration.run(grant, signal),
    revoke: (grant) => ofPlan(grant.plan).migration.revoke(grant),
    isUnchanged: (grant) => ofPlan(grant.plan).migration.isUnchanged(grant),
    whyUnshared: (plan, signal) => ofPlan(plan).migration.whyUnshared(plan, signal),
    discardUndo: (grant) => ofPlan(grant.plan).migration.discardUndo(grant),
    moveIn: (request, signal) => ofPlan(request.plan).migration.moveIn(request, signal),
  },
  looks: { run: (orders, ...rest) => ofPlan(orders.plan).looks.run(orders, ...rest) },
  trials: {
    tryOut: (request, signal) => ofPlan(request.plan).trials.tryOut(request, signal),
    open: (request, signal, use) => ofPlan(request.plan).trials.open(request, signal, use),
  },
  scrubBackup: (request, ...rest) => ofPlan(request.plan).scrubBackup(request, ...rest),
  withCopy: (request, ...rest) => ofPlan({ state: request.state }).withCopy(request, ...rest),
  backups: {
    take: (request, signal) => ofPlan({ state: request.state }).backups.take(request, signal),
    check: (target, request, signal) => ofPlan({ state: request.state }).backups.check(target, request, signal),
    browse: (request, signal) => ofPlan(request.plan).backups.browse(request, signal),
    copyPath: (request, signal) => ofPlan(request.plan).backups.copyPath(request, signal),
    read: (target, file) => ofRecord({ target }).backups.read(target, file),
    discard: async (transaction) => void (await Promise.all(all.map(({ backups }) => backups.discard(transaction)))),
  },
  restore: {
    verify: (request, signal) => ofPlan(request.plan).restore.verify(request, signal),
    replace: (request, signal) => ofPlan(request.plan).restore.replace(request, signal),
  },
});
