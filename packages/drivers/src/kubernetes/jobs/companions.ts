import type { CompanionPort, CompanionRun, WorkloadPort } from '@idunn/authority';
import { ok, refusal, refused, seen } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { labelOf, MAIN, ROUTER } from '../names.ts';
import type { KubePod } from '../objects.ts';
import {
  conditionOf,
  containerOf,
  hasEnded,
  isDeleted,
  isOnLostNode,
  isReady,
  lastEndOf,
  obstacleOf,
  reasonOf,
} from '../pods/status.ts';
import { SET_KINDS, type SetOwner, setOf } from '../sets/read.ts';
import { createSet } from '../sets/start.ts';
import { REPORT_MS } from '../sets/stop.ts';
import { deleteJoined, type JoinedPodContext, joinPod } from './join.ts';

/** How long one start waits for the container. The engine repeats it. */
const START_MS = 2_000;
/** A kubelet looks for ended containers once a second, so the last second of a run is not yet certain. */
const UNCERTAIN_MS = 1_000;

type Owner = SetOwner & { readonly process: string };

export interface PodCompanions extends CompanionPort, Pick<WorkloadPort, 'subscribe'> {
  /** The names of the companions and jobs that have a set or a pod. */
  joined(activation: string): Promise<readonly string[]>;
}

/**
 * Each companion is a set of one pod, and each start of its container is a run. Kubernetes restarts it (K3). With
 * state it is a StatefulSet, which never runs two pods under the lease's role (K5).
 */
export function createPodCompanions(context: JoinedPodContext): PodCompanions {
  const { cluster, notes, options } = context;
  /** When each pod's current run was first seen. The node's own clock may differ from this one. */
  const firstSeen = new Map<string, { readonly run: number; readonly atMs: number }>();
  cluster.onChange((_kind, object) => void (isDeleted(object) && firstSeen.delete(object.metadata.uid)));

  const podsOf = ({ target, activation, process }: Owner): readonly KubePod[] =>
    cluster.pods(target, activation, process).filter((pod) => !hasEnded(pod));
  const podOf = (owner: Owner): KubePod | undefined => podsOf(owner).find((pod) => !isDeleted(pod));

  /** Returns the current run, or the end of `requestedRun` if the kubelet has already started a later one. */
  function runOf(owner: Owner, requestedRun: number = Number.POSITIVE_INFINITY): CompanionRun {
    const [name, pod] = [owner.process, podOf(owner)];
    const [container, end] = pod === undefined ? [] : [containerOf(pod), lastEndOf(pod)];
    const run = (container?.restartCount ?? 0) + 1;
    if (end !== undefined && (run > requestedRun || container?.state?.running === undefined)) {
      const why = end.message ?? (end.reason === 'OOMKilled' ? 'out of memory' : null);
      const how = `${MARKS.exitedWithCode}${end.exitCode}${why === null ? '' : ` (${why})`}`;
      return { name, run: Math.min(run, requestedRun), state: 'ended', how };
    }
    if (pod === undefined || !isReady(pod)) return { name, run, state: 'starting', pid: null, runningMs: 0 };

    const [nowMs, sighting] = [options.clock.monotonicMs(), firstSeen.get(pod.metadata.uid)];
    const atMs = sighting?.run === run ? sighting.atMs : nowMs;
    firstSeen.set(pod.metadata.uid, { run, atMs });
    return { name, run, state: 'running', pid: null, runningMs: Math.max(0, nowMs - atMs - UNCERTAIN_MS) };
  }

  /** Says why the companion does not run. Returns `null` if it only needs more time. */
  function whyStuck(owner: Owner): string | null {
    const [set, pod] = [setOf(cluster, owner), podOf(owner)];
    if (pod === undefined) return (set && conditionOf(set, 'ReplicaFailure')?.message) ?? null;
    return obstacleOf(pod) !== null || isOnLostNode(pod) ? reasonOf(pod) : null;
  }

  async function joined(activation: string): Promise<readonly string[]> {
    const { target = '' } = (await notes.load(activation)) ?? {};
    const names = ([...SET_KINDS, 'pods'] as const).flatMap((kind) =>
      cluster
        .cached(kind)
        .of(target, activation)
        .map((object) => labelOf(object, 'process')),
    );
    return [...new Set(names)].filter((name) => name !== MAIN && name !== ROUTER);
  }

  return {
    joined,
    // `sealed` is not needed here, because the image's digest seals the program (K1).
    async startCompanion({ run, sealed: _sealed, ...request }) {
      const owner = { target: request.target, activation: request.activation.activation, process: request.name };
      if (setOf(cluster, owner) === null) {
        const kind = request.state === null ? 'replicasets' : 'statefulsets';
        const created = await joinPod(context, request, (podOwner, template) =>
          createSet(cluster, kind, podOwner, { replicas: 1, template }),
        );
        if (!created.ok) return created;
      }

      const hasBegun = (current = runOf(owner, run)): boolean =>
        current.state === 'running' || (current.state === 'ended' && current.run === run);
      const stuck = (await cluster.until(hasBegun, START_MS)) ? null : whyStuck(owner);
      if (stuck === null) return ok(runOf(owner, run));
      const remedy = `Kubernetes tries again. See idunn logs ${owner.target} --process ${owner.process}.`;
      return refused(refusal('join-closed', `The pod of ${owner.process} does not run: ${stuck}.`, { remedy }));
    },
    async stopCompanions(activation, names, graceMs) {
      const processes = (await joined(activation)).filter((name) => names.includes(name));
      const owners = processes.map((process) => ({ target: notes.of(activation)?.target ?? '', activation, process }));
      for (const deleted of await Promise.all(owners.map((owner) => deleteJoined(context, owner, graceMs)))) {
        if (!deleted.ok) return deleted;
      }
      // A pod on a lost node delays no handover. If it has a role, PostgreSQL locks that out (K5).
      const isStopped = (owner: Owner): boolean => setOf(cluster, owner) === null && podsOf(owner).every(isOnLostNode);
      await cluster.until(() => owners.every(isStopped), graceMs + REPORT_MS);
      return ok('stopped');
    },
    async companions(target, activation, names) {
      const { restartTarget = [] } = (await notes.load(activation)) ?? {};
      const owners = names.map((process) => ({ target, activation, process })).filter((owner) => setOf(cluster, owner));
      return seen(owners.map((owner) => runOf(owner, restartTarget.includes(owner.process) ? 1 : undefined)));
    },
    subscribe(listener) {
      cluster.onChange((kind, object) => {
        const isOfSet = kind === 'pods' && object.metadata.ownerReferences !== undefined;
        if (!isOfSet || [MAIN, ROUTER].includes(labelOf(object, 'process'))) return;
        listener({
          kind: 'companion-ended',
          target: labelOf(object, 'target'),
          activation: labelOf(object, 'activation'),
        });
      });
    },
  };
}
