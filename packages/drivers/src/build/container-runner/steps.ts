import type { ContainerGrant, DockerfileGrant } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { STEP_USER } from '@idunn/system';
import { ContainerEngine, type ContainerSpec } from '../../runtime/containers/index.ts';
import { type Egress, openEgress } from '../bubblewrap/egress/proxy.ts';
import { startBuild } from '../dockerfile/build.ts';
import { removeLayers } from '../dockerfile/layers.ts';
import { giveStage } from '../runner/confined.ts';
import type { Confinement, StartedStep, StepContext } from '../runner/confinement.ts';
import { createLimited } from './create.ts';
import type { ContainerRunnerOptions } from './options.ts';
import { removeRecord } from './record.ts';
import { specOf } from './spec.ts';
import { startStep } from './start.ts';

type RunContext = StepContext<ContainerGrant>;

/** Labels for the stages directory, which no two fleets share, and for the run. */
const LABELS = { stages: 'idunn.stages', run: 'idunn.step' } as const;

/** The containers of this daemon's steps. */
export class StepContainers implements Confinement<ContainerGrant | DockerfileGrant> {
  readonly #options: ContainerRunnerOptions;
  readonly #running = new Set<string>();

  constructor(options: ContainerRunnerOptions) {
    this.#options = options;
  }

  /** If the container engine is unreachable now, the leftovers are removed before the next step. */
  async removeLeftovers(): Promise<void> {
    const engine = new ContainerEngine(await this.#options.socket());
    const listed = await engine.list({ [LABELS.stages]: this.#options.stages });
    for (const { Id, Labels } of listed.ok ? listed.value : []) {
      if (!this.#running.has(Labels[LABELS.run] ?? '')) await engine.remove(Id);
    }
  }

  async forget(target: string): Promise<void> {
    await removeLayers(new ContainerEngine(await this.#options.socket()), this.#options.stages, target);
  }

  async start({ grant, ...context }: StepContext<ContainerGrant | DockerfileGrant>): Promise<Outcome<StartedStep>> {
    const engine = new ContainerEngine(await this.#options.socket());
    await this.removeLeftovers();
    if (grant.kind === 'container') return this.#startProgram({ ...context, grant }, engine);
    const { stages, uid, clock, timers, login, sharedBuilder } = this.#options;
    const { requestId } = context.request;
    this.#running.add(requestId);
    const labels = { [LABELS.stages]: stages, [LABELS.run]: requestId };
    return startBuild(
      { ...context, grant },
      {
        engine,
        stages,
        uid,
        clock,
        timers,
        login,
        sharedBuilder,
        labels,
        ended: () => this.#running.delete(requestId),
      },
    );
  }

  async #startProgram(context: RunContext, engine: ContainerEngine): Promise<Outcome<StartedStep>> {
    const { grant, paths, request } = context;
    const image = await engine.ensureImage(grant.image, context.signal);
    if (!image.ok) return context.signal.aborted ? refused(refusal('work-aborted', 'The step was withdrawn.')) : image;
    const name = `idunn-${request.requestId}`;
    const egress =
      grant.network === null ? null : await openEgress(paths.root, grant.network, context.line, grant.environment);
    this.#running.add(request.requestId);
    const remove = async (): Promise<Outcome<unknown>> => {
      const removed = await engine.remove(name);
      this.#running.delete(request.requestId);
      await egress?.close();
      if (removed.ok) await removeRecord(paths.root);
      return removed;
    };
    const spec = await this.#prepare(context, engine, image.value.Id, egress);
    const made = spec.ok ? await createLimited(engine, name, spec.value) : spec;
    const started = made.ok ? await startStep(grant, { engine, name, egress, remove }, this.#options.timers) : made;
    if (started.ok) return started;
    await remove();
    if (started.refusal.code !== 'container-engine-refused') return started;
    return refused(
      refusal('step-not-started', `Step ${request.step.id} could not be started. ${started.refusal.reason}`),
    );
  }

  async #prepare(
    context: RunContext,
    engine: ContainerEngine,
    Image: string,
    egress: Egress | null,
  ): Promise<Outcome<ContainerSpec>> {
    const { uid, stages, hidden } = this.#options;
    try {
      if (uid === 0) await giveStage(context);
      const user = await engine.userOf(uid === 0 ? STEP_USER : { uid, gid: process.getgid?.() ?? uid });
      if (!user.ok) return user;
      const Labels = { [LABELS.stages]: stages, [LABELS.run]: context.request.requestId };
      return ok(await specOf(context, { Image, User: user.value, Labels, egress, hidden: hidden() }));
    } catch (error) {
      if (!(error instanceof Error) || !('syscall' in error)) throw error;
      return refused(refusal('step-not-started', `Step ${context.request.step.id}: ${error.message}.`));
    }
  }
}
