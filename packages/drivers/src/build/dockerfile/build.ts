import { PassThrough } from 'node:stream';
import type { DockerfileGrant } from '@idunn/config';
import { type Clock, messageOf, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { openEgress } from '../bubblewrap/egress/proxy.ts';
import { makeRecord, removeRecord } from '../container-runner/record.ts';
import type { StartedStep, StepContext } from '../runner/confinement.ts';
import { startAnchor } from './anchor.ts';
import { type Anchoring, buildAnchored } from './anchored-build.ts';
import { type Builder, beyondBuildKit, type SharedBuilder, wayToBuildKit } from './builder.ts';
import { pruneCacheSince } from './buildkit/cache.ts';
import { buildInSession } from './buildkit/session.ts';
import { asClone } from './clone.ts';
import type { Built } from './engine-build.ts';
import { type BuildMachine, GRANT_NETWORK, type PreparedBuild, prepareBuild } from './prepare.ts';
import { pruneLayers, sealImage } from './seal-image.ts';

export interface BuildSurroundings extends BuildMachine {
  readonly sharedBuilder?: SharedBuilder | undefined;
  /** Replaces `sealImage`, for a caller whose image stays in the engine. */
  readonly seal?: typeof sealImage;
  readonly uid: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The labels by which the next daemon finds the build's containers. */
  readonly labels: Readonly<Record<string, string>>;
  /** Called once, when the build has no containers left. */
  readonly ended: () => void;
}

type RunContext = StepContext<DockerfileGrant>;

/** How long Podman gets to fail a build whose command was killed. */
const WIND_DOWN_MS = 10_000;

/** Builds a Dockerfile as a step whose output is the image's archive. */
export async function startBuild(site: RunContext, surroundings: BuildSurroundings): Promise<Outcome<StartedStep>> {
  const { engine, uid, clock, timers, labels, ended } = surroundings;
  const { request, grant, paths } = site;
  const { network, limits } = grant;
  const name = `idunn-${request.requestId}`;
  const store = await engine.storeDirectory();
  if (store !== null) await backgroundWork.getStore()?.addDisk(store, 'engine');
  const prepared = await prepareBuild(site, surroundings);
  if (!prepared.ok) {
    ended();
    return prepared;
  }
  const { builder, images } = prepared.value;
  await makeRecord(paths.root);
  const egress =
    network === null || network === 'host' ? null : await openEgress(paths.root, network, site.line, grant.environment);
  const remove = async (): Promise<Outcome<unknown>> => {
    const removed = builder === 'buildkit' ? ok(null) : await engine.remove(name);
    ended();
    await egress?.close();
    if (removed.ok) await removeRecord(paths.root);
    return removed;
  };
  const { timeoutMs } = request.step;
  const pid =
    builder === 'buildkit' ? null : await startAnchor(engine, { name, labels, uid, limits, egress, timeoutMs });
  if (pid?.ok === false) {
    await remove();
    return pid;
  }
  const isPodman = builder === 'podman';
  const anchoring = pid && { network, limits, isPodman, anchor: { name, pid: pid.value } };
  const [over, stdout] = [new AbortController(), new PassThrough()];
  const write = (text: string): void => void stdout.write(text);
  const begunMs = clock.wallMs();
  const done = build({ ...site, signal: over.signal }, surroundings, prepared.value, anchoring, write);
  // If the connection closes while a command writes, Podman can hang and keep the build's containers forever. So kill
  // the command first by removing the helper container, and let Podman fail the build itself.
  const windDown = async (): Promise<void> => {
    const cancel = timers.after(WIND_DOWN_MS, () => over.abort());
    await engine.remove(name);
    await done.finally(cancel);
  };
  let windingDown: Promise<void> | null = null;
  return ok({
    child: { stdout, stderr: null },
    exit: done.then((outcome) => ({ code: outcome.ok ? 0 : 1, by: null, error: null })),
    kill() {
      if (isPodman) windingDown ??= windDown();
      else over.abort();
    },
    async cleared() {
      const [outcome] = await Promise.all([done, windingDown]);
      stdout.end();
      const removed = await remove();
      // The layers of the steps that did finish would otherwise keep a disk full.
      if (backgroundWork.getStore()?.lacksDisk()) {
        await pruneLayers(engine, prepared.value.owner, []);
        if (builder === 'buildkit') await pruneCacheSince(engine.socket, begunMs, timers);
      }
      const failure = outcome.ok ? null : site.redact(outcome.refusal.reason);
      const note = failure === null ? null : noteOf(failure, grant, builder, egress?.refused() ?? null);
      return {
        contacted: egress?.contacted() ?? [],
        images,
        note: removed.ok ? note : removed.refusal.reason,
        blamesMemory: removed.ok && failure !== null && hitMemoryLimit(failure, grant),
        stuck: !removed.ok,
        ended: (exit) => exit,
      };
    },
  });
}

async function build(
  { request, tree, paths, signal, redact }: RunContext,
  { engine, sharedBuilder, seal = sealImage }: BuildSurroundings,
  { order, use, owner, isOldDocker }: PreparedBuild,
  anchoring: Anchoring | null,
  write: (text: string) => void,
): Promise<Outcome<unknown>> {
  const { socket } = engine;
  const built = await asClone<Built>({ tree, history: request.history, uses: [use] }, signal, async () => {
    if (anchoring !== null) return buildAnchored(socket, { ...anchoring, order }, signal, write);
    const shared = isOldDocker ? null : await sharedBuilder?.(socket, order, signal, { write, redact });
    return shared ?? buildInSession(socket, order, signal, write);
  }).catch((error: unknown) =>
    refused(refusal('step-failed', `The build’s files cannot be prepared: ${messageOf(error)}`)),
  );
  if (!built.ok) return built;
  return seal(engine, built.value, { request, tree, paths, signal, owner, write });
}

const hitMemoryLimit = (failure: string, { limits }: DockerfileGrant): boolean =>
  /\b137\b|signal: killed/.test(failure) && limits.memoryBytes !== null;

function noteOf(failure: string, grant: DockerfileGrant, builder: Builder, barred: string | null): string {
  const { network, limits } = grant;
  const beyond = builder === 'classic' ? beyondBuildKit(grant) : null;
  const isKilled = hitMemoryLimit(failure, grant);
  const isOffline = network === null && /RUN|non-zero code|did not complete|executor failed/.test(failure);
  return [
    `${failure.replace(/\.$/, '')}.`,
    ...(barred === null ? [] : [barred]),
    ...(isKilled ? [`It was killed, probably at its memory limit of ${limits.memoryBytes} bytes.`] : []),
    ...(isOffline && !isKilled ? [`The build has no network. If it needs one, ${GRANT_NETWORK}.`] : []),
    ...(beyond === null
      ? []
      : [`Docker’s classic builder ran, as BuildKit cannot enforce ${beyond}.`, wayToBuildKit(grant)]),
  ].join(' ');
}
