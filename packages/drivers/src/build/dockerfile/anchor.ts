import type { DockerfileGrant } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { MOST_LIMIT_FACTOR } from '@idunn/kernel/helper';
import { STEP_USER } from '@idunn/system';
import { type ContainerEngine, confined } from '../../runtime/containers/index.ts';
import { emptyImage, ownNode } from '../../runtime/containers/own-node.ts';
import type { Egress } from '../bubblewrap/egress/proxy.ts';
import { addToBackground, createLimited } from '../container-runner/create.ts';
import { forwarderIn } from '../container-runner/spec.ts';

/** The helper container's minimum memory limit. Node needs this much, even if the build's limit is lower. */
const LEAST_BYTES = 134_217_728;

export interface AnchorContext {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly uid: number;
  readonly limits: DockerfileGrant['limits'];
  readonly egress: Egress | null;
  readonly timeoutMs: number;
}

/**
 * Starts an idle helper container, and returns its pid. The build's commands join its namespaces, and so get the
 * network that the binding grants. Podman lets a command keep running after its build is cancelled, but the kernel
 * kills the command with this container. The container exits by itself at the step's latest end, even if the daemon has
 * died.
 */
export async function startAnchor(engine: ContainerEngine, context: AnchorContext): Promise<Outcome<number>> {
  const { name, labels, uid, limits, egress, timeoutMs } = context;
  const image = await emptyImage(engine);
  if (!image.ok) return image;
  const user = await engine.userOf(uid === 0 ? STEP_USER : { uid, gid: process.getgid?.() ?? uid });
  if (!user.ok) return user;

  const node = ownNode();
  const forwarder = egress === null ? null : forwarderIn(egress.socket);
  const shown = forwarder?.shown.flatMap((one) => (one.kind === 'read-only' ? { ...one, writable: false } : []));
  // Apply the build's limits to the helper container too, to detect an engine that would silently drop one.
  const applied = { ...limits, memoryBytes: limits.memoryBytes && Math.max(limits.memoryBytes, LEAST_BYTES) };
  const created = await createLimited(engine, name, {
    Image: image.value.Id,
    Entrypoint: [
      ...(forwarder?.words ?? []),
      ...node.words,
      '-e',
      `setTimeout(() => {}, ${MOST_LIMIT_FACTOR * timeoutMs})`,
    ],
    Env: [],
    User: user.value,
    Labels: labels,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: confined({ network: 'none', mounts: shown ?? node.mounts, devices: [], limits: applied }),
  });

  const started = created.ok ? await engine.start(name) : created;
  const pid = started.ok ? await addToBackground(engine, name) : started;
  return !pid.ok || pid.value > 0 ? pid : refused(refusal('step-not-started', `The container ${name} ended at once.`));
}
