import type { Moment } from '@idunn/kernel';
import type { FleetPorts } from '../../ports/engine-ports.ts';
import type { Deployable, Launch, Replica } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { IncarnationView } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { isoAtMs } from '../show.ts';

export function incarnations(
  { ports }: EngineCore,
  actor: TargetActor,
  admitted: Replica | null,
  lost: boolean,
  now: Moment,
): readonly IncarnationView[] {
  const shown: IncarnationView[] = [];
  const show = (role: IncarnationView['role'], subject: Deployable, activation: string | null): void => {
    if (shown.some((view) => view.incarnation === subject.incarnation && view.role === role)) return;
    shown.push(incarnationView(ports, actor.target, role, subject, activation, now));
  };
  if (admitted !== null) show('admitted', admitted, admitted.document.activation);
  // The driver saw that the process is gone. Its last report is stale however recent, and it is not Ready (I4).
  if (lost) shown.push(...shown.splice(0).map(withoutProcess));
  for (const { tx } of actor.runs.values()) {
    const candidate = candidateOf(tx);
    if (candidate !== null) show('candidate', candidate.subject, candidate.launch?.id ?? null);
    if (tx.state.phase === 'draining') {
      for (const replica of tx.state.leaving) show('draining', replica, replica.document.activation);
    }
  }
  return shown;
}

export const disagreeing = (view: IncarnationView, how: string): IncarnationView => ({
  ...view,
  disagreements: [
    ...view.disagreements,
    { code: 'runtime-identity-mismatch', detail: `${how}; idunn restart replaces it` },
  ],
});

const withoutProcess = (view: IncarnationView): IncarnationView => ({
  ...view,
  present: view.present === null ? null : { ...view.present, fresh: false },
  ready: null,
});

export function candidateOf({ state }: TransactionRecord): { subject: Deployable; launch: Launch | null } | null {
  if ('candidate' in state) return state.candidate;
  if ('passage' in state) return state.passage.successor;
  if (!('subject' in state) || state.subject === null) return null;
  return { subject: state.subject, launch: 'launch' in state ? state.launch : null };
}

function incarnationView(
  ports: FleetPorts,
  target: string,
  role: IncarnationView['role'],
  subject: Deployable,
  activation: string | null,
  now: Moment,
): IncarnationView {
  const { incarnation, release, build, revision } = subject;
  const reading = ports.observerFor(target).read(incarnation);
  const report =
    reading.kind === 'seen' && (activation === null || reading.value.activation === activation) ? reading.value : null;
  const present = report?.present ?? null;
  const ready = report?.ready ?? null;
  // The observer's times are monotonic, so they are converted by the current wall clock.
  const observedAt = (atMs: number): string => isoAtMs(atMs, now);
  return {
    incarnation,
    role,
    expected: { release, build, revision },
    activation,
    present:
      present === null
        ? null
        : {
            state: present.state,
            sequence: present.sequence,
            observedAt: observedAt(present.observedAtMs),
            fresh: present.fresh,
          },
    ready: ready === null ? null : { receipt: ready.receipt, observedAt: observedAt(ready.observedAtMs) },
    disagreements: report?.disagreements ?? [],
  };
}
