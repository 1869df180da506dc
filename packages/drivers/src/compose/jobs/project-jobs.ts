import type { JobEnd, JobPort, JobProcess, JobRequest, StopAnswer } from '@idunn/authority';
import { servicesForJobs } from '@idunn/config';
import { type Evidence, messageOf, type Outcome, ok, refusal, refused, seen, Turns, unknown } from '@idunn/kernel';
import { verdictOn } from '../activation/exits.ts';
import type { ActivationNote, ActivationNotes } from '../activation/notes.ts';
import type { ComposeContext } from '../context.ts';
import { betweenFreezes } from '../data/thaw.ts';
import { isOfJob, LABEL, livePlacement, projectName } from '../names.ts';
import { containersOf, containersWith, type ProjectContainer } from '../run/engine-api.ts';
import { prepareProject } from '../run/prepare.ts';
import { adoptExec, createExec, startExec } from './by-exec.ts';
import { adoptContainer, prepareContainer, removeContainer, startContainer } from './in-new-container.ts';
import { FollowedRun, type RunProcesses, UNSEEN } from './run.ts';
import { type JobTicket, readTickets, removeTicket, ticketName, writeTicket } from './ticket.ts';

/** The longest grace of a job at a fence, as for a recipe's job. A project's own stop may take much longer. */
const GRACE_MS = 10_000;
/** The time limit for reading the model, and for getting back an image that somebody has pruned. */
const PREPARE_MS = 600_000;
const FENCE = { isFence: true } as const;

const opened = new WeakMap<ComposeContext, ProjectJobs>();

/** Gives the jobs in a container their SIGTERM and their grace, which Docker's stop would not. */
export const endJobsIn = async (context: ComposeContext, container: string, graceMs: number): Promise<unknown> =>
  opened.get(context)?.end(({ exec }) => exec?.container === container, graceMs);

/**
 * Runs the jobs of this machine's projects. A job in a service's container lasts as long as that container may. One in
 * a container of its own ends at each fence (C1).
 */
export class ProjectJobs implements Omit<JobPort, 'start'> {
  readonly #context: ComposeContext;
  readonly #notes: ActivationNotes;
  /** The newest run of each job, by its ticket's name. */
  readonly #runs = new Map<string, FollowedRun>();
  /** One queue for each activation, so that no job starts during a fence. */
  readonly #turns = new Turns();
  readonly #closed = new AbortController();

  constructor(context: ComposeContext, notes: ActivationNotes) {
    this.#context = context;
    this.#notes = notes;
    opened.set(context, this);
  }

  /** Adopts the runs of the last daemon. Call it before anything else. */
  async load(): Promise<void> {
    const context = this.#context;
    for (const ticket of await readTickets(context)) {
      // After a reboot, Docker reports an exit code that nobody saw.
      if (ticket.bootId !== context.clock.bootId) await removeTicket(context, ticket);
      else if (ticket.end !== undefined) this.#keep(ticket, ENDED);
      else if (ticket.exec !== undefined) this.#keep(ticket, adoptExec(context, ticket, ticket.exec));
      else this.#keep(ticket, adoptContainer(context, ticket, this.#closed.signal));
    }
  }

  /** Whether a run of this activation is known, even if the activation itself is forgotten. */
  has(activation: string): boolean {
    return this.#all().some(({ ticket }) => ticket.activation === activation);
  }

  start(request: JobRequest, holdsLease: () => Promise<boolean>): Promise<Outcome<'started'>> {
    const { target, job, bound } = request;
    const { activation } = request.activation;
    if (bound === undefined) throw new TypeError('a project has only the jobs of its binding');
    return this.#turns.take(activation, async () => {
      const earlier = this.#runs.get(ticketName(request));
      if (earlier?.ticket.attempt === bound.attempt) return ok('started');
      const note = this.#notes.of(activation);
      if (note?.phase !== 'running' || !(await holdsLease())) {
        return refused(refusal('join-closed', `${job} cannot start, because ${target} is being replaced or stopped.`));
      }
      await earlier?.stop(GRACE_MS, FENCE);

      const { logBytes: bytes, logFiles: files } = request.launch.limits;
      const { bootId } = this.#context.clock;
      const names = { target, job, activation, attempt: bound.attempt };
      const ticket: JobTicket = { schema: 'idunn.project-job/v1', ...names, bootId, logLimits: { bytes, files } };
      return this.#startIn(bound.processType, ticket, { ...note, launch: request.launch });
    });
  }

  async runs(process: JobProcess): Promise<boolean> {
    return (await (await this.#find(process))?.runs()) ?? false;
  }

  async ended(process: JobProcess): Promise<JobEnd> {
    return (await this.#find(process))?.ended() ?? UNSEEN;
  }

  async stop(process: JobProcess, graceMs: number): Promise<void> {
    await (await this.#find(process))?.stop(graceMs, { isFence: false });
  }

  /** Ends the chosen runs. Returns why one may be left, or `null`. */
  async end(isChosen: (ticket: JobTicket) => boolean, graceMs: number): Promise<string | null> {
    const runs = this.#all().filter(({ ticket }) => isChosen(ticket));
    const stops = await Promise.allSettled(runs.map((run) => run.stop(Math.min(graceMs, GRACE_MS), FENCE)));
    const failed = stops.find((stop) => stop.status === 'rejected');
    return failed === undefined ? null : messageOf(failed.reason);
  }

  /** Ends an activation's jobs that have their own containers, and then runs `act` while no job can start. */
  withoutJoined<T>(activation: string, graceMs: number, act: () => Promise<T>): Promise<Evidence<T>> {
    return this.#turns.take(activation, async () => {
      const why = await this.end((ticket) => ticket.activation === activation && ticket.exec === undefined, graceMs);
      return why === null ? seen(await act()) : unknown(why);
    });
  }

  /** Ends these jobs before a handover holds requests, so that a slow exit delays none. */
  async cutOff(
    { target, activation }: Pick<JobTicket, 'target' | 'activation'>,
    jobs: readonly string[],
    graceMs: number,
  ): Promise<Outcome<'stopped'>> {
    const isChosen = (ticket: JobTicket): boolean =>
      ticket.target === target && (ticket.exec === undefined || jobs.includes(ticket.job));
    const why = await this.#turns.take(activation, () => this.end(isChosen, graceMs));
    return why === null ? ok('stopped') : refused(refusal('fence-not-proven', `${why}.`));
  }

  /** Runs the stop of an activation once its jobs' own containers are gone. */
  async stopping(activation: string, graceMs: number, stop: () => Promise<StopAnswer>): Promise<StopAnswer> {
    const answer = await this.withoutJoined(activation, graceMs, stop);
    return answer.kind === 'seen' ? answer.value : notGone(answer);
  }

  /** Ends the jobs' containers that belong to no running activation of a target. Returns `null` once they are gone. */
  async endOrphans(target: string, graceMs: number): Promise<StopAnswer | null> {
    const known = [...this.#notes.all(), ...this.#all().map(({ ticket }) => ticket)];
    const activations = new Set(known.flatMap((one) => (one.target === target ? one.activation : [])));
    const orphaned = [...activations].filter((activation) => this.#notes.of(activation)?.phase !== 'running');
    for (const activation of orphaned) {
      const ended = await this.withoutJoined(activation, graceMs, async () => {});
      if (ended.kind !== 'seen') return notGone(ended);
    }
    return orphaned.length < activations.size ? null : this.#removeStrays(target);
  }

  /** Stops following. The runs go on, and the next daemon adopts them. */
  close(): void {
    this.#closed.abort();
  }

  async #startIn(service: string, ticket: JobTicket, note: ActivationNote): Promise<Outcome<'started'>> {
    const [context, { signal: closed }, { target, launch }] = [this.#context, this.#closed, note];
    if (!servicesForJobs(launch).includes(service)) {
      const reason = `The live release has no service ${service}. Run idunn up ${target}, or change the job.`;
      return refused(refusal('container-unknown', reason));
    }
    const argv = launch.args.map((word) => ('literal' in word ? word.literal : ''));
    const listed = await containersOf(context, projectName(context, target));
    if (!listed.ok) return listed;
    const ofService = listed.value.filter((one) => one.service === service);
    if (argv.length === 0 && ofService.some((one) => one.isRunning || awaitsRestart(note, one))) {
      const reason = `The job has no command, and ${service} already runs its own. Give the job a command.`;
      return refused(refusal('exec-not-started', reason));
    }
    const running = ofService.filter(({ isRunning }) => isRunning);
    // Another version's container may still run beside the activation's own.
    const container = running.find(({ id }) => note.running?.containers.some((own) => own.id === id)) ?? running[0];

    if (container === undefined) {
      const placement = livePlacement(context, target, note.state);
      const project = await prepareProject(context, note, placement, AbortSignal.timeout(PREPARE_MS));
      if (!project.ok) return project;
      const prepared = await prepareContainer(context, ticket, project.value, service);
      const start = () => startContainer(context, ticket, project.value, { service, argv, closed });
      return prepared.ok ? this.#launch(ticket, start) : prepared;
    }
    const exec = await createExec(context, ticket, container.id, argv);
    if (!exec.ok) return exec;
    const withExec = { ...ticket, exec: exec.value };
    return this.#launch(withExec, () => startExec(context, withExec, exec.value, closed));
  }

  /** Writes the ticket, and then starts the run (I6). */
  async #launch(ticket: JobTicket, start: () => Promise<Outcome<RunProcesses>>): Promise<Outcome<'started'>> {
    const context = this.#context;
    await writeTicket(context, ticket);
    const started = await betweenFreezes(context, ticket.target, start).catch((error: unknown) => {
      context.warn(`The start of the job ${ticket.job} failed: ${messageOf(error)}`, ticket.target);
      return null;
    });
    // A start that has failed may still have left a process, so the run is followed in every case.
    const found = (): RunProcesses =>
      ticket.exec ? adoptExec(context, ticket, ticket.exec) : adoptContainer(context, ticket, this.#closed.signal);
    this.#keep(ticket, started?.ok ? started.value : found());
    return started?.ok === false ? started : ok('started');
  }

  #keep(ticket: JobTicket, processes: RunProcesses): void {
    const run = new FollowedRun(this.#context, ticket, processes, this.#closed.signal);
    this.#runs.set(ticketName(ticket), run);
    // Follow it even while no daemon asks an agent, because Docker soon forgets an exit code.
    run.ended().catch(() => {});
  }

  #all(): readonly FollowedRun[] {
    return [...this.#runs.values()];
  }

  async #find({ activation, job, attempt }: JobProcess): Promise<FollowedRun | undefined> {
    return this.#all().find(
      ({ ticket }) =>
        ticket.activation === activation && ticket.job === job && (attempt ?? ticket.attempt) === ticket.attempt,
    );
  }

  /** Removes the containers of jobs that a reboot has left. They would keep old volumes and networks in use. */
  async #removeStrays(target: string): Promise<StopAnswer | null> {
    const context = this.#context;
    const listed = await containersWith(context, { [LABEL.project]: projectName(context, target) }, [LABEL.job]);
    if (!listed.ok) return { kind: 'unknown', because: listed.refusal.reason };
    for (const { id } of listed.value.filter(({ labels }) => isOfJob(labels))) {
      const removed = await removeContainer(context, id);
      if (!removed.ok) return { kind: 'unknown', because: removed.refusal.reason };
    }
    return null;
  }
}

/** Whether an exited container will run again. Its command must then not also run in a job's container (C1). Pure. */
function awaitsRestart({ running }: ActivationNote, container: ProjectContainer): boolean {
  const service = running?.services.find(({ name }) => name === container.service);
  const exit = { ...container, endedByItself: true, hasCompletedBefore: false, restarts: 0 };
  return service !== undefined && verdictOn(service, exit) === 'restart';
}

const notGone = (evidence: Evidence<unknown>): StopAnswer => ({
  kind: 'unknown',
  because: evidence.kind === 'unknown' ? evidence.because : 'a job lives on',
});

/** The processes of a run whose ticket has its result. */
const ENDED: RunProcesses = {
  output: Promise.resolve(),
  end: async () => UNSEEN,
  interrupt: async () => {},
  hasLeftovers: async () => false,
  kill: async () => {},
  remove: async () => {},
};
