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
  function lives(run: Run): boolean {
    const pod = cluster.cached('pods').get(run.pod.metadata.name);
    if (pod?.metadata.uid !== run.pod.metadata.uid || isOver(run.pod)) return false;
    run.pod = pod;
    return !isOver(pod);
  }

  function find(asked: JobProcess): Run | undefined {
    const key = keyOf(asked);
    const isOwn = (pod: KubePod): boolean =>
      labelOf(pod, 'activation') === asked.activation && labelOf(pod, 'process') === asked.job;
    const pod = runs.has(key) ? undefined : cluster.cached('pods').all().find(isOwn);
    if (pod !== undefined) runs.set(key, { pod });
    return runs.get(key);
  }

  async function remove({ activation, job }: JobProcess, { pod }: Run, graceMs: number): Promise<void> {
    const deleted = await deleteJoined(context, { target: labelOf(pod, 'target'), activation, process: job }, graceMs);
    if (!deleted.ok) throw new Error(deleted.refusal.reason);
  }

  /** Frees the Pod's name for the next run. */
  async function clear(asked: JobProcess, run: Run): Promise<void> {
    const { name, uid } = run.pod.metadata;
    await remove(asked, run, 0);
    await cluster.until(() => cluster.cached('pods').get(name)?.metadata.uid !== uid, Number.POSITIVE_INFINITY);
    runs.delete(keyOf(asked));
  }

  const whenOver = (run: Run): Promise<boolean> => cluster.until(() => !lives(run), Number.POSITIVE_INFINITY);

  cluster.onChange((_kind, object) => {
    const run = runs.get(keyOf({ activation: labelOf(object, 'activation'), job: labelOf(object, 'process') }));
    if (run?.pod.metadata.uid === object.metadata.uid && !isOver(run.pod)) run.pod = object as KubePod;
  });

  return {
    start({ job, ...request }) {
      const asked = { activation: request.activation.activation, job };
      return turns.take(keyOf(asked), async () => {
        const earlier = find(asked);
        if (earlier !== undefined && lives(earlier)) return ok('started');
        if (earlier !== undefined) await clear(asked, earlier);
        const joining = { ...request, name: job, environment: { IDUNN_JOB: job } };
        const started = await joinPod(context, joining, (owner, pod) => runOnce(cluster, objectName(owner), pod));
        if (started.ok) find(asked);
        return started;
      });
    },
    async runs(asked) {
      const run = find(asked);
      return run !== undefined && lives(run);
    },
    async ended(asked) {
      const { attempt = '' } = asked;
      const run = ends.has(attempt) ? undefined : find(asked);
      if (run === undefined) return ends.get(attempt) ?? { exit: null, isCutOff: false };
      await whenOver(run);
      await turns.take(keyOf(asked), async () => runs.get(keyOf(asked)) === run && clear(asked, run));
      if (attempt !== '') ends.set(attempt, endOf(run));
      for (const oldest of ends.keys()) if (ends.size > ENDS_LIMIT) ends.delete(oldest);
      return endOf(run);
    },
    async stop(asked, graceMs) {
      const run = find(asked);
      if (run === undefined || !lives(run)) return;
      run.isAskedToStop = true;
      await turns.take(keyOf(asked), () => remove(asked, run, graceMs));
      await whenOver(run);
    },
  };
}
