// The daemon's real watch, replay, restart and advice on variables, around an engine that has simulated ports.
import type { Command, EngineApi, EnginePorts } from '@idunn/authority';
import { type BindingDocument, explicitWaits } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { createSecretStore } from '@idunn/system';
import type { ApiParts } from '../access/api/deps.ts';
import { submitRestart } from '../access/api/restart.ts';
import { readTargets } from '../access/api/status.ts';
import { variablesOfRelease } from '../apps/variables/from-release.ts';
import { followRollback, rollbackWarning } from '../apps/variables/rolled-back.ts';
import type { DaemonContext } from '../core/context.ts';
import type { Drivers } from '../core/drivers.ts';
import { releaseParts } from '../deploy/releases.ts';
import { replay } from '../deploy/replay/replay.ts';
import { admittedDossier } from '../deploy/verify/dossier.ts';
import { ProcessHistory } from '../deploy/watch/process-history.ts';
import { causeOf, remedyOf } from '../deploy/watch/report.ts';
import { watchDeployment } from '../deploy/watch/watch.ts';
import { DeploymentWatches } from '../deploy/watch/watches.ts';
import { worldOf } from '../deploy/watch/world.ts';

const WATCH_MS = 300_000;
const NO_LOGS = { list: async () => [], async *read() {} };

export interface SimulatedService {
  readonly target: string;
  readonly ports: EnginePorts;
  readonly binding: () => BindingDocument;
  readonly rewriteBinding: (text: string) => void;
  readonly accessLog: ApiParts['routes']['accessLog'];
  readonly onFault: (fault: unknown) => void;
}

export interface WatchingDaemon {
  /** The given ports, with those that the daemon adds. */
  readonly ports: EnginePorts;
  /** Starts the engine too. */
  start(engine: EngineApi): Promise<void>;
  readonly submit: EngineApi['submit'];
  watchState(): string | undefined;
  variablesOf(release: string, names: string[]): ReturnType<typeof variablesOfRelease>;
}

export function watchingDaemon(around: SimulatedService): WatchingDaemon {
  const { target, ports, binding, accessLog, onFault } = around;
  const { store, clock, timers } = ports;
  const { context, drivers, api } = partsOf(around);
  const watches: DeploymentWatches = new DeploymentWatches({
    store,
    clock,
    timers,
    onFault,
    ranWithOtherSecrets: async () => false,
    durationMs: () => WATCH_MS,
    run: (watch, changes, signal) =>
      watchDeployment({ ...worldOf(context, drivers, api, watch), ...changes }, watch, signal),
    changed() {
      const watch = watches.of(target);
      const cause = watch && causeOf(watch);
      api.engine.reportCauses(target, 'deployments', new Map(cause ? [cause] : []));
    },
  });
  const follow = (): Promise<unknown> =>
    followRollback(context, target, async (_bound, text) => {
      around.rewriteBinding(text);
      return ok('written');
    }).catch(onFault);
  const statusOf = async () => (await readTargets(api, [target]))[0];
  const history = new ProcessHistory({ store, clock, statusOf, onFault });
  const settings = { settings: binding().binding.rehearsal, explicit: explicitWaits(binding()) };
  return {
    ports: {
      ...ports,
      replay: (...request) => replay({ accessLog, host: ports, clock, ...settings }, ...request),
      planWarning: async (plan, retained) => (retained === undefined ? null : rollbackWarning(context, plan)),
      watch: {
        lastGoodRelease: () => watches.lastGoodRelease(target),
        remedyOf(_target, code) {
          const watch = watches.of(target);
          return watch && remedyOf(watch, code);
        },
      },
    },
    async start(engine) {
      Object.assign(api, { engine });
      engine.subscribe(({ event }) => void (event === 'outcome' && watches.look(target)));
      engine.subscribe((event) => history.hear(event));
      engine.subscribe(({ event }) => void (event === 'outcome' && follow()));
      await follow();
      await watches.load();
      await engine.start();
      await watches.start();
    },
    submit: (command: Command) =>
      command.kind === 'restart'
        ? submitRestart(api, command, new AbortController().signal)
        : api.engine.submit(command),
    watchState: () => watches.of(target)?.shown.state,
    variablesOf: (release, names) => variablesOfRelease(context.store, target, { release, names }),
  };
}

/** Each part has only what the code above uses. A use of anything else throws, and so fails the run. */
function partsOf({ target, ports, binding, accessLog }: SimulatedService) {
  const last = { fleet: { bindings: { get: binding } } };
  const fleet = { last, read: async () => last };
  // The simulated service stores no secret, so the key's file is never read.
  const secrets = createSecretStore({ records: ports.store, keyFile: '/nonexistent', clock: ports.clock });
  const context = { store: ports.store, machine: ports, fleet, secrets } as unknown as DaemonContext;
  const drivers = { release: ports.release, hosts: { on: () => ({ ...ports, logs: NO_LOGS }) } } as unknown as Drivers;
  const api = {
    ...releaseParts(context, drivers, { barred: {} }),
    routes: { accessLog, maintenanceOf: () => undefined },
    attended: async () => ({}),
    runsAs: async () => ({}),
    sleep: { isAsleep: () => false },
    backups: { trialOf: () => undefined },
    usage: { symptomOf: () => undefined },
    ending: { isEnding: () => false },
    async plan(_target: string, ref: string, signal: AbortSignal) {
      const planned = await ports.release.plan({ target, ref }, signal);
      return planned.ok ? { ...planned, value: planned.value.plan } : planned;
    },
    async outdatedPlan() {
      const plan = (await admittedDossier(ports.store, target))?.plan ?? null;
      return plan?.bindingDigest === binding().digest ? null : plan;
    },
  } as unknown as ApiParts;
  return { context, drivers, api };
}
