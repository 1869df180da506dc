import { randomUUID } from 'node:crypto';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { confined } from './confined.ts';
import { ContainerEngine } from './engine.ts';
import { stacksApparmor } from './model.ts';
import { emptyImage, ownNode } from './own-node.ts';

const PROVES = 'the image by its digest, and the end of every process of a container';
const UNLABELLED = 'SELinux is on, but does not confine Idunn’s containers: they run with label=disable';
const UNCONFINED = 'AppArmor is on, but does not confine Idunn’s containers: they run with apparmor=unconfined';
const UNMAPPED = 'userns-remap does not apply to a container that runs as its service’s user';

const LOG_REMEDY = 'Try podman run or docker run yourself, and read the engine’s log: journalctl -u podman -u docker.';

const PROBE_LIMIT_MS = 30_000;
const LABELS = { owner: 'idunn.probe', process: 'idunn.prober' } as const;
const THIS_PROCESS = randomUUID();
/** What a container was denied, by the probe's exit code. */
const DENIED: Readonly<Record<number, string>> = { 70: 'open a socket', 71: 'signal its own child' };
/** The test container's script. It opens a socket and signals a child Node, whose command is in its arguments. */
const PROBE = `require('net').createServer().on('error', () => process.exit(70)).listen(0, '127.0.0.1', () => {
  const [, node, ...words] = process.argv;
  const child = require('child_process').spawn(node, [...words, '-e', 'setTimeout(() => {}, 20000)']);
  child.on('error', () => process.exit(child.pid ? 71 : 1)).on('spawn', () => child.kill('SIGTERM'));
  child.on('exit', () => process.exit(child.signalCode === 'SIGTERM' ? 0 : 1));
})`;

/**
 * Checks Docker or Podman by starting a container. An API that answers is not enough: a runtime or control groups may
 * be missing, or AppArmor may interfere. `owner` tells this fleet's test containers from those of other fleets.
 */
export async function tryContainers(socket: string, owner = ''): Promise<DriverTrial> {
  const engine = new ContainerEngine(socket);
  const described = await engine.describe();
  if (!described.ok) return failed(described.refusal);
  const security = await engine.knownSecurity();
  if (!security.ok) return failed(security.refusal);
  const limits = [
    ...(security.value.hasSelinux ? [UNLABELLED] : []),
    ...(stacksApparmor(security.value) ? [UNCONFINED] : []),
    ...(security.value.remap === null ? [] : [UNMAPPED]),
  ];

  await removeLeftovers(engine, owner);
  const exit = await runProbe(engine, owner);
  const denied = exit.ok ? DENIED[exit.value] : undefined;
  if (denied !== undefined && security.value.hasApparmor) {
    const remedy = 'journalctl -k --grep DENIED names the AppArmor profile. Allow it there, or use another engine.';
    return { kind: 'unusable', because: `a test container could not ${denied}`, remedy };
  }
  if (!exit.ok)
    return { kind: 'unusable', because: `a test container did not run: ${exit.refusal.reason}`, remedy: LOG_REMEDY };
  if (exit.value !== 0) limits.push(`a test container exited with ${exit.value}`);
  const limit = limits.length === 0 ? {} : { limit: limits.join('; ') };
  return { kind: 'usable', version: described.value, proves: PROVES, ...limit };
}

/** Removes the test containers of daemons that died during the probe (I6). */
async function removeLeftovers(engine: ContainerEngine, owner: string): Promise<void> {
  const listed = await engine.list({ [LABELS.owner]: owner });
  for (const { Id, Labels } of listed.ok ? listed.value : []) {
    if (Labels[LABELS.owner] === owner && Labels[LABELS.process] !== THIS_PROCESS) await engine.remove(Id);
  }
}

/** Returns the exit code of a container that is confined as a service's is. */
async function runProbe(engine: ContainerEngine, owner: string): Promise<Outcome<number>> {
  const image = await emptyImage(engine);
  if (!image.ok) return image;
  const [name, { words, mounts }] = [`idunn-probe-${randomUUID()}`, ownNode()];
  const created = await engine.create(name, {
    Image: image.value.Id,
    Entrypoint: [...words, '-e', PROBE, '--', ...words],
    Env: [],
    // Root is the only user that every container engine maps. Here it has no capabilities.
    User: '0:0',
    Labels: { [LABELS.owner]: owner, [LABELS.process]: THIS_PROCESS },
    Healthcheck: { Test: ['NONE'] },
    HostConfig: confined({ network: 'none', mounts, devices: [], limits: {} }),
  });
  const started = created.ok ? await engine.start(name) : created;
  const exit = started.ok ? await engine.wait(name, AbortSignal.timeout(PROBE_LIMIT_MS)) : started;
  await engine.remove(name);
  return exit;
}

const failed = ({ reason, remedy }: Refusal): DriverTrial => ({
  kind: reason.includes('ENOENT') ? 'missing' : 'unusable',
  because: reason,
  remedy,
});
