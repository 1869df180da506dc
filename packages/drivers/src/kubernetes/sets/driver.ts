import type { MintRequest, PodPort } from '@idunn/authority';
import { podContractOf } from '@idunn/config';
import { absent, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { createWorkloadDriver, type WorkloadDriver } from '../../runtime/activations/driver.ts';
import { fillWords } from '../../runtime/activations/launch-command.ts';
import { PodLogs } from '../logs/pod-logs.ts';
import { labelOf, ROUTER } from '../names.ts';
import type { PodHealth } from '../pods/serving.ts';
import { hasEnded } from '../pods/status.ts';
import { POD_DIRECTORY } from '../pods/template.ts';
import type { ClusterContext } from './context.ts';
import { livingOf, type SetHandle, setOf, setReportOf } from './read.ts';
import { createSetSupervisor } from './supervisor.ts';

export type SetDriver = WorkloadDriver<SetHandle> & PodPort<SetHandle> & { readonly podLogs: PodLogs };

/** The workload driver of a cluster. */
export function createSetDriver(context: ClusterContext): SetDriver {
  const { cluster, notes, options } = context;
  const driver = createWorkloadDriver(options, createSetSupervisor(context));
  const podLogs = new PodLogs(context);
  return {
    ...driver,
    podLogs,
    async mint(request) {
      const { activation, expected, launch } = request;
      const { namespace } = cluster.api;
      if (podContractOf(launch)?.namespace !== namespace) {
        const reason = `The release was planned for another namespace than ${namespace}.`;
        return refused(refusal('cluster-request-refused', reason, { remedy: `Run idunn up ${expected.target}.` }));
      }
      await notes.load(activation);
      const minted = await driver.mint(request);
      const health = minted.ok ? healthOf(context, request, minted.value) : minted;
      if (!health.ok) return health;
      const noted = await notes.create(activation, {
        schema: 'idunn.set-note/v1',
        target: expected.target,
        namespace,
        health: health.value,
        executable: expected.runtime.executable,
        logLimits: { bytes: launch.limits.logBytes, files: launch.limits.logFiles },
        restartTarget: (launch.companions ?? []).flatMap(({ name, onExit }) =>
          onExit === 'restart-target' ? name : [],
        ),
      });
      return noted.ok ? minted : noted;
    },
    async start(request) {
      const { activation } = request.activation;
      if ((await notes.load(activation)) !== null) return driver.start(request);
      return refused(refusal('activation-spent', `Activation ${activation} is retired.`));
    },
    async stop(handle, graceMs) {
      await podLogs.save(handle);
      return driver.stop(handle, graceMs);
    },
    async logTail(target, activation, lines, process) {
      const saved = await driver.logTail(target, activation, lines, process);
      return [...saved, ...(await podLogs.tail({ target, activation }, lines, process))].slice(-lines);
    },
    async pods(target, activation) {
      const report = setReportOf(cluster, { target, activation });
      return report === null ? absent : seen(report);
    },
    async podOwners(target) {
      const pods = cluster.pods(target);
      const living = [...livingOf(cluster, target), ...pods.filter((pod) => !hasEnded(pod))];
      return seen(
        living.flatMap((one) => (labelOf(one, 'process') === ROUTER ? [] : { activation: labelOf(one, 'activation') })),
      );
    },
    async scale(handle, replicas) {
      const set = setOf(cluster, handle);
      // With the uid, the patch fails on another set of that name.
      const patch = { metadata: { uid: handle.identity.instance }, spec: { replicas } };
      const patched = set && (await cluster.api.patch(set.kind, set.metadata.name, patch));
      if (patched?.ok === false) return patched;
      if (set === null || patched === null || patched.value === 'conflict') {
        return refused(refusal('activation-spent', `The set of ${handle.activation} is gone.`));
      }
      await cluster.caughtUp(set.kind, patched.value);
      return ok('scaled');
    },
  };
}

function healthOf({ options }: ClusterContext, request: MintRequest, activation: Activation): Outcome<PodHealth> {
  const { health, launch, state, expected } = request;
  if (health.kind !== 'attended') throw new TypeError('a pod needs a probe');
  const { probe } = health;
  if (probe.kind !== 'command') return ok({ ...health, probe });
  const artifactFile = (artifact: string, path: string) => options.artifactFile(expected.release, artifact, path);
  const argv = fillWords(probe.argv, { launch, state, activation, activationDirectory: POD_DIRECTORY, artifactFile });
  return argv.ok ? ok({ ...health, probe: { kind: 'command', argv: argv.value } }) : argv;
}
