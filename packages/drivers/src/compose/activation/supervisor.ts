import { isDeepStrictEqual } from 'node:util';
import type { DriverHandle, NextLaunch, StopAnswer, WorkloadEvent } from '@idunn/authority';
import {
  absent,
  digestJson,
  type Evidence,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  Turns,
  unknown,
} from '@idunn/kernel';
import type { OpaqueIdentity } from '@idunn/readiness';
import { exitOf } from '../../runtime/containers/manager.ts';
import type { Supervisor } from '../../runtime/supervisor/port.ts';
import { Canaries } from './canaries.ts';
import { clearContainers, clearExtra, clearStopped, clearWebsites, stopAnswer } from './clear.ts';
import type { ActivationContext } from './context.ts';
import { ExtraOwner } from './extra-owner.ts';
import { type ActivationNote, isAlive, ownsContainers } from './notes.ts';
import { ActivationOwner } from './owner.ts';
import { replicaRole } from './replica.ts';

export type ProjectHandle = DriverHandle<'opaque', OpaqueIdentity>;

export interface ProjectSupervisor extends Supervisor<ProjectHandle> {
  /** Opens the gate, and returns at once. The start goes on in the background, also under the next daemon. */
  readonly grant: (activation: string, epoch: number, overlaps: boolean) => Promise<Outcome<'open'>>;
  readonly stopKept: (target: string, graceMs: number, next?: NextLaunch) => Promise<StopAnswer>;
  readonly removeStopped: (target: string) => Promise<StopAnswer>;
  readonly serveCanary: Canaries['serve'];
  /** What an activation's start waits for. */
  readonly awaited: (activation: string) => string | null;
  /** Whether this daemon is stopping the activation right now. */
  readonly isBeingStopped: (activation: string) => boolean;
}

const GONE: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };
const OWNING_PHASES = ['starting', 'running', 'failed', 'stopping'] as const;
/** An activation that gets its lease back starts its other containers again, as a restart would. */
const RESUMED = { phase: 'starting', runsOneOffs: false, isBehindData: false, retriesRepairs: false } as const;

const launchDigest = ({ release, launch }: ActivationNote) => digestJson([release, launch.manager ?? null]);

function handleOf(note: ActivationNote): ProjectHandle {
  const { target, activation } = note;
  const identity = { kind: 'opaque', instance: activation } as const;
  return { version: 1, driver: 'opaque', target, activation, identity, argv: launchDigest(note) };
}

/** Runs each activation as one model of a Compose project. No shared container starts before the grant (I1). */
export function createProjectSupervisor(context: ActivationContext): ProjectSupervisor {
  const { notes, compose } = context;
  const owners = new Map<string, ActivationOwner | ExtraOwner>();
  const canaries = new Canaries(context);
  const [watched, beingStopped] = [new Set<string>(), new Set<string>()];
  const listeners: ((event: WorkloadEvent) => void)[] = [];
  /** One queue for each target, so that only one grant or stop changes its containers at a time. */
  const turns = new Turns();
  let isClosed = false;

  function notifyIfEnded({ target, activation, phase }: Pick<ActivationNote, 'target' | 'activation' | 'phase'>): void {
    if (phase !== 'ended' || !watched.delete(activation)) return;
    for (const listener of listeners) listener({ kind: 'died', target, activation });
  }
  notes.onChange(notifyIfEnded);

  /** Returns an activation's owner, and creates it if needed. That also resumes the work of an earlier daemon. */
  function ownerOf(note: ActivationNote | null): ActivationOwner | ExtraOwner | undefined {
    if (isClosed || note === null || !['starting', 'running', 'leaving'].includes(note.phase)) return undefined;
    const { activation, replica } = note;
    if (!owners.has(activation)) {
      const role = replica === undefined ? undefined : replicaRole(context, note, replica);
      owners.set(activation, role ? new ExtraOwner(context, note, role) : new ActivationOwner(context, note));
    }
    return owners.get(activation);
  }

  /** Finds out whether an activation is alive. If it has no note, a reboot or its retirement has ended it. */
  async function findAlive(target: string, activation: string): Promise<Evidence<ActivationNote>> {
    const checked = await ownerOf(notes.of(activation))?.check();
    const note = notes.of(activation);
    if (note !== null && note.target !== target) return unknown(`${activation} belongs to ${note.target}`);
    if (note === null || !isAlive(note)) return absent;
    return checked?.ok === false ? unknown(checked.refusal.reason) : seen(note);
  }

  async function stop(activation: string, graceMs: number, next?: NextLaunch): Promise<StopAnswer> {
    await notes.change(activation, OWNING_PHASES, { phase: 'stopping' });
    await owners.get(activation)?.letGo();
    const note = notes.of(activation);
    if (note === null) return GONE;
    let answer = stopAnswer(await canaries.end(activation, graceMs));
    if (answer.kind !== 'gone') return answer;
    if (note.replica !== undefined) answer = stopAnswer(await clearExtra(context, note.target, graceMs));
    else if (note.phase === 'stopping') answer = await clearShared({ ...note, graceMs }, next);
    else if (note.phase === 'leaving') answer = await clearWebsites(context, note, graceMs);
    if (answer.kind === 'gone')
      await notes.change(activation, ['minted', 'gated', 'stopping', 'leaving'], { phase: 'ended' });
    return answer;
  }

  const notesOfTarget = (target: string) => notes.all().filter((note) => note.target === target);

  const notesOfFirst = (target: string) => notesOfTarget(target).filter(({ replica }) => replica === undefined);

  /** Without `next`, every container stops. The further replicas and a canary end first, so that they start none. */
  async function clearShared(request: Parameters<typeof clearContainers>[1], next?: NextLaunch): Promise<StopAnswer> {
    for (const { activation, replica } of next === undefined ? notesOfTarget(request.target) : []) {
      await canaries.end(activation, request.graceMs);
      if (replica === undefined) continue;
      await notes.change(activation, OWNING_PHASES, { phase: 'ended' });
      await owners.get(activation)?.letGo();
    }
    return clearContainers(context, request, next);
  }

  /** Moves an activation to another phase: stops its owner, changes its note, and creates a new owner. */
  async function changePhase(note: ActivationNote, next: Partial<ActivationNote>): Promise<void> {
    const { activation, phase } = note;
    // Keep the stopped owner until the note has changed. Otherwise a concurrent call would create one for the old
    // phase.
    await ownerOf(note)?.letGo();
    await notes.change(activation, [phase], next);
    owners.delete(activation);
    ownerOf(notes.of(activation));
  }

  /** Stops an activation from restarting containers, because another activation now has the lease (C1). */
  async function displace(note: ActivationNote, overlaps: boolean): Promise<void> {
    if (overlaps && note.phase === 'running') return changePhase(note, { phase: 'leaving' });
    if (overlaps && note.phase === 'leaving') return;
    await notes.change(note.activation, [...OWNING_PHASES, 'leaving'], { phase: 'ended' });
    await owners.get(note.activation)?.letGo();
  }

  async function grant(activation: string, epoch: number, overlaps: boolean): Promise<Outcome<'open'>> {
    const note = notes.of(activation);
    if (note === null || !isAlive(note)) return refused(refusal('channel-closed', `${activation} has ended.`));

    const isRepeated = note.epoch === epoch && note.phase !== 'leaving';
    // An open gate accepts only a repeat of its grant, or a higher epoch in an overlapping handover.
    if (note.epoch !== undefined && !isRepeated && !(overlaps && epoch > note.epoch)) {
      return refused(refusal('gate-opened-otherwise', `The gate of ${activation} was opened for lease ${note.epoch}.`));
    }

    for (const other of notesOfFirst(note.target)) if (other !== note) await displace(other, overlaps);
    await canaries.letGo(activation);
    if (note.phase === 'gated') await changePhase(note, { phase: 'starting', epoch });
    else if (note.phase === 'leaving') await changePhase(note, { ...RESUMED, epoch });
    else if (!isRepeated) await notes.change(activation, OWNING_PHASES, { epoch });
    ownerOf(notes.of(activation));
    return ok('open');
  }

  return {
    capabilities: { provesAllProcessesGone: true, canGate: true, survivesReboot: false },
    async start({
      activation: { activation },
      launch,
      runsOneOffs = false,
      isBehindData = false,
      retriesRepairs = false,
    }) {
      // A secret may have changed since the mint. Only this request says which of its values the containers get.
      const noted = notes.of(activation)?.launch;
      if (noted !== undefined && !isDeepStrictEqual(noted.secrets, launch.secrets))
        await notes.change(activation, ['minted', 'leaving'], { launch: { ...noted, secrets: launch.secrets } });
      await notes.change(activation, ['minted'], {
        // A further replica has no lease, and so no gate.
        phase: notes.of(activation)?.replica === undefined ? 'gated' : 'starting',
        runsOneOffs,
        isBehindData,
        retriesRepairs,
        bootId: compose.clock.bootId,
      });
      const note = notes.of(activation);
      if (note?.replica !== undefined) ownerOf(note);
      if (note !== null && isAlive(note)) return ok(handleOf(note));
      return refused(refusal('activation-spent', `Activation ${activation} has ended.`));
    },
    grant: (activation, epoch, overlaps) =>
      turns.take(notes.of(activation)?.target ?? '', () => grant(activation, epoch, overlaps)),
    stop: ({ target, activation }, graceMs, next) =>
      // A further replica changes only its own containers, so the first need not wait for its stop.
      turns.take(notes.of(activation)?.replica === undefined ? target : activation, () => {
        beingStopped.add(activation);
        return stop(activation, graceMs, next).finally(() => beingStopped.delete(activation));
      }),
    stopKept: (target, graceMs, next) =>
      turns.take(target, async () => {
        if (notesOfTarget(target).some(ownsContainers)) return GONE;
        for (const { activation } of notesOfFirst(target)) await owners.get(activation)?.letGo();
        return clearShared({ target, graceMs }, next);
      }),
    removeStopped: (target) =>
      turns.take(target, async () =>
        notesOfTarget(target).some(ownsContainers) ? GONE : stopAnswer(await clearStopped(compose, target)),
      ),
    async find(target, activation) {
      const note = await findAlive(target, activation);
      return note.kind === 'seen' ? seen(handleOf(note.value)) : note;
    },
    running: async (target) =>
      seen(notesOfTarget(target).flatMap((note) => (isAlive(note) ? { activation: note.activation, pid: null } : []))),
    launched: async () =>
      seen(notes.all().flatMap((note) => (isAlive(note) ? { target: note.target, activation: note.activation } : []))),
    async observe({ target, activation, identity }, release) {
      const evidence = await findAlive(target, activation);
      if (evidence.kind !== 'seen') return evidence;
      const note = evidence.value;
      if (note.release !== release) return unknown(`it was started from release ${note.release}`);
      const gate = note.phase === 'gated' && { gate: 'waiting' as const };
      return seen({ identity, executable: note.executable, argv: launchDigest(note), entry: null, ...gate });
    },
    async lastExit(activation) {
      const code = notes.of(activation)?.end?.exitCode ?? null;
      return code === null ? null : exitOf(code);
    },
    wasOutOfMemory: async (activation) => notes.of(activation)?.end?.wasOutOfMemory === true,
    recall(activation) {
      const note = notes.of(activation);
      if (note === null || note.phase === 'minted') return null;
      const { logBytes: bytes, logFiles: files } = note.launch.limits;
      return { status: isAlive(note) ? 'running' : 'ended', logLimits: { bytes, files } };
    },
    async forget(activation) {
      await owners.get(activation)?.letGo();
      await canaries.letGo(activation);
      owners.delete(activation);
      await notes.forget(activation);
    },
    watch({ target, activation }) {
      watched.add(activation);
      ownerOf(notes.of(activation));
      queueMicrotask(() => notifyIfEnded(notes.of(activation) ?? { target, activation, phase: 'ended' }));
    },
    subscribe: (listener) => void listeners.push(listener),
    serveCanary: (activation) => canaries.serve(activation),
    awaited: (activation) => owners.get(activation)?.awaited ?? null,
    isBeingStopped: (activation) => beingStopped.has(activation),
    close() {
      isClosed = true;
      watched.clear();
      canaries.close();
      for (const owner of owners.values()) void owner.letGo();
    },
  };
}
