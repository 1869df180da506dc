import { absent, type Evidence, isDigest, seen, Turns, unknown } from '@idunn/kernel';
import { exitOf } from '../../runtime/containers/manager.ts';
import type { Supervisor } from '../../runtime/supervisor/port.ts';
import { LABEL, labelOf } from '../names.ts';
import type { KubeObject, KubeSet } from '../objects.ts';
import { lastEndOf } from '../pods/status.ts';
import type { ClusterContext } from './context.ts';
import { SetEvents } from './events.ts';
import {
  annotationOf,
  changeOf,
  handleOf,
  isAtGate,
  livingOf,
  podsOf,
  type SetHandle,
  type SetOwner,
  setOf,
  templateDigest,
} from './read.ts';
import { startSet } from './start.ts';
import { deleteAll, stopSet } from './stop.ts';

function ownersOf(objects: readonly KubeObject[]): readonly SetOwner[] {
  const targets = new Map(objects.map((object) => [labelOf(object, 'activation'), labelOf(object, 'target')]));
  return [...targets].map(([activation, target]) => ({ target, activation }));
}

/** Runs each activation as one set of pods. The activation lives as long as its set, even if pods die (K3). */
export function createSetSupervisor(context: ClusterContext): Supervisor<SetHandle> {
  const { cluster, notes } = context;
  const events = new SetEvents(cluster);
  /** Makes a stop wait for a start that is under way. */
  const turns = new Turns();

  /** Why this namespace cannot tell the activation's state (I10), or `null` if the activation belongs here. */
  async function whyElsewhere({ target, activation }: SetOwner): Promise<string | null> {
    const note = await notes.load(activation);
    if (note !== null && note.target !== target) return `${activation} belongs to ${note.target}`;
    if (note === null || note.namespace === cluster.api.namespace) return null;
    return `it was started in the namespace ${note.namespace}; name that under [cluster.${cluster.name}] again`;
  }

  async function setOfHandle(handle: SetHandle): Promise<Evidence<KubeSet>> {
    const because = await whyElsewhere(handle);
    const set = setOf(cluster, handle);
    if (because !== null) return unknown(because);
    return set?.metadata.uid === handle.identity.instance ? seen(set) : absent;
  }

  return {
    capabilities: { provesAllProcessesGone: false, canGate: true, survivesReboot: true },
    start: (request) => turns.take(request.activation.activation, () => startSet(context, request)),
    async stop(handle, graceMs) {
      const because = await whyElsewhere(handle);
      if (because !== null) return { kind: 'unknown', because };
      await turns.take(handle.activation, async () => null);
      return stopSet(context, handle, graceMs);
    },
    async find(target, activation) {
      const because = await turns.take(activation, () => whyElsewhere({ target, activation }));
      const setOrPod = livingOf(cluster, target).find((object) => labelOf(object, 'activation') === activation);
      if (because !== null) return unknown(because);
      if (setOrPod === undefined) return absent;
      return seen(handleOf({ target, activation }, setOrPod));
    },
    // A pod on a lost node prevents no retirement. It stays listed by its labels, and ends when the node returns.
    async beginRetirement(target, activation) {
      await turns.take(activation, () => notes.load(activation));
      const set = setOf(cluster, { target, activation });
      if (set !== null) return seen(handleOf({ target, activation }, set));
      const deleted = await deleteAll(cluster, { [LABEL.activation]: activation });
      if (!deleted.ok) throw new Error(deleted.refusal.reason);
      await notes.markRetiring(activation);
      return absent;
    },
    running: async (target) =>
      seen(ownersOf(livingOf(cluster, target)).map(({ activation }) => ({ activation, pid: null }))),
    launched: async () => seen(ownersOf(livingOf(cluster))),
    async observe(handle, release) {
      const set = await setOfHandle(handle);
      if (set.kind !== 'seen') return set;
      const [startedRelease, executable = ''] = [
        annotationOf(set.value, 'release'),
        annotationOf(set.value, 'executable'),
      ];
      if (startedRelease !== release || !isDigest(executable))
        return unknown(`it was started from release ${startedRelease}`);
      const changed = changeOf(set.value, podsOf(cluster, handle));
      // An unchanged set reports the digest that was recorded at its start. Otherwise the digest is computed anew.
      const argv = (changed === null && handleOf(handle, set.value).argv) || templateDigest(set.value);
      const gate = isAtGate(set.value) && { gate: 'waiting' as const };
      return seen({ identity: handle.identity, executable, argv, entry: null, ...gate, ...(changed && { changed }) });
    },
    async disagreement(handle) {
      const set = await setOfHandle(handle);
      if (set.kind !== 'seen') return set;
      const changed = changeOf(set.value, podsOf(cluster, handle));
      return changed === null ? absent : seen(changed);
    },
    async lastExit(activation) {
      const target = notes.of(activation)?.target ?? '';
      const [end] = podsOf(cluster, { target, activation }).flatMap((pod) => lastEndOf(pod) ?? []);
      return end === undefined ? null : exitOf(end.exitCode);
    },
    recall(activation) {
      const note = notes.of(activation);
      // The status is unknown here, because only the cluster knows whether the set still runs.
      return note?.isSpent ? { status: 'unknown', logLimits: note.logLimits } : null;
    },
    forget: (activation) => notes.forget(activation),
    watch: (handle) => events.watch(handle),
    subscribe: (listener) => events.subscribe(listener),
    close: () => events.close(),
  };
}
