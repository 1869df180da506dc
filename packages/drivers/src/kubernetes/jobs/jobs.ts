import type { JobEnd, JobPort, JobProcess } from '@idunn/authority';
import { ok, Turns } from '@idunn/kernel';
import { exitOf } from '../../runtime/containers/manager.ts';
import { labelOf, objectName } from '../names.ts';
import type { KubePod } from '../objects.ts';
import { conditionOf, hasEnded, isDeleted, lastEndOf } from '../pods/status.ts';
import { deleteJoined, type JoinedPodContext, joinPod } from './join.ts';
import { runOnce } from './run-once.ts';

/** How many results are kept for repeated requests. */
const ENDS_LIMIT = 1_024;

interface Run {
  /** The Pod as last seen, up to its end. It is kept here because a deleted Pod leaves the cache. */
  pod: KubePod;
  isAskedToStop?: true;
}

/**
 * Whether the job has ended. The end of its own container is enough, because a container that a webhook added may run
 * on. A Pod on a lost node does not count as ended (K4).
 */
const isOver = (pod: KubePod): boolean => hasEnded(pod) || lastEndOf(pod) !== undefined;

/** A Pod that was deleted or evicted before its end is cut off, so its run is repeated. */
function endOf({ pod, isAskedToStop }: Run): JobEnd {
  const end = lastEndOf(pod);
  const isDisrupted = isDeleted(pod) || conditionOf(pod, 'DisruptionTarget')?.status === 'True';
  return { exit: end === undefined ? null : exitOf(end.exitCode), isCutOff: isDisrupted && !isAskedToStop };
}

const keyOf = ({ activation, job }: JobProcess): string => `${activation}/${job}`;

/** Runs each job as one Pod. The Pod stays until its exit has been read, so a restarted daemon can still read it. */
export function createPodJobs(context: JoinedPodContext): JobPort {
  const { cluster } = context;
  const runs = new Map<string, Run>();
  const ends = new Map<string, JobEnd>();
  const turns = new Turns();

  /** Updates the run from the cache. Returns whether its Pod may still run. */
  function mayStillRun(run: Run): boolean {
    const pod = cluster.cached('pods').get(run.pod.metadata.name);
    if (pod?.metadata.uid !== run.pod.metadata.uid || isOver(run.pod)) return false;
    run.pod = pod;
    return !isOver(pod);
  }

  function find(jobProcess: JobProcess): Run | undefined {
    const key = keyOf(jobProcess);
    const isOfJob = (pod: KubePod): boolean =>
      labelOf(pod, 'activation') === jobProcess.activation && labelOf(pod, 'process') === jobProcess.job;
    const pod = runs.has(key) ? undefined : cluster.cached('pods').all().find(isOfJob);
    if (pod !== undefined) runs.set(key, { pod });
    return runs.get(key);
  }

  async function remove({ activation, job }: JobProcess, { pod }: Run, graceMs: number): Promise<void> {
    const deleted = await deleteJoined(context, { target: labelOf(pod, 'target'), activation, process: job }, graceMs);
    if (!deleted.ok) throw new Error(deleted.refusal.reason);
  }

  /** Frees the Pod's name for the next run. */
  async function clear(jobProcess: JobProcess, run: Run): Promise<void> {
    const { name, uid } = run.pod.metadata;
    await remove(jobProcess, run, 0);
    await cluster.until(() => cluster.cached('pods').get(name)?.metadata.uid !== uid, Number.POSITIVE_INFINITY);
    runs.delete(keyOf(jobProcess));
  }

  const whenOver = (run: Run): Promise<boolean> => cluster.until(() => !mayStillRun(run), Number.POSITIVE_INFINITY);

  cluster.onChange((_kind, object) => {
    const run = runs.get(keyOf({ activation: labelOf(object, 'activation'), job: labelOf(object, 'process') }));
    if (run?.pod.metadata.uid === object.metadata.uid && !isOver(run.pod)) run.pod = object as KubePod;
  });

  return {
    start({ job, ...request }) {
      const jobProcess = { activation: request.activation.activation, job };
      return turns.take(keyOf(jobProcess), async () => {
        const earlier = find(jobProcess);
        if (earlier !== undefined && mayStillRun(earlier)) return ok('started');
        if (earlier !== undefined) await clear(jobProcess, earlier);
        const joining = { ...request, name: job, environment: { IDUNN_JOB: job } };
        const started = await joinPod(context, joining, (owner, pod) => runOnce(cluster, objectName(owner), pod));
        if (started.ok) find(jobProcess);
        return started;
      });
    },
    async runs(jobProcess) {
      const run = find(jobProcess);
      return run !== undefined && mayStillRun(run);
    },
    async ended(jobProcess) {
      const { attempt = '' } = jobProcess;
      const run = ends.has(attempt) ? undefined : find(jobProcess);
      if (run === undefined) return ends.get(attempt) ?? { exit: null, isCutOff: false };
      await whenOver(run);
      await turns.take(keyOf(jobProcess), async () => runs.get(keyOf(jobProcess)) === run && clear(jobProcess, run));
      if (attempt !== '') ends.set(attempt, endOf(run));
      for (const oldest of ends.keys()) if (ends.size > ENDS_LIMIT) ends.delete(oldest);
      return endOf(run);
    },
    async stop(jobProcess, graceMs) {
      const run = find(jobProcess);
      if (run === undefined || !mayStillRun(run)) return;
      run.isAskedToStop = true;
      await turns.take(keyOf(jobProcess), () => remove(jobProcess, run, graceMs));
      await whenOver(run);
    },
  };
}
