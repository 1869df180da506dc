import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import type { Exit } from '@idunn/authority';
import { type ContainerContract, containerOf, type LaunchContract } from '@idunn/config';
import {
  absent,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  pause,
  refusal,
  refused,
  seen,
  type Timers,
  unknown,
} from '@idunn/kernel';
import { inspectRoot, seedStore } from '@idunn/stores';
import { readArgv } from '@idunn/system/linux/proc';
import { rangeOf } from '@idunn/system/user/id-range';
import { activationFiles } from '../activations/activation-directory.ts';
import { SECRETS_INSIDE } from '../process/gate/orders.ts';
import { managedFiles } from '../process/join/joined-files.ts';
import { notStartable } from '../process/program-file.ts';
import type { ImagePrograms, ManagedStart, ManagedState, ProcessManager } from '../supervisor/manager.ts';
import type { StartRequest } from '../supervisor/start-request.ts';
import { whyNoCapabilities } from './confined.ts';
import type { ContainerEngine } from './engine.ts';
import type { ReleaseImages } from './images.ts';
import { type FindData, keptContainers, PASSING } from './kept.ts';
import type { Container } from './model.ts';
import { ownNode } from './own-node.ts';
import { changeOf, LOG_INSIDE, STREAMS_INSIDE, specOf, variablesOf } from './spec.ts';
import { imageUsers } from './users.ts';

/** Polling for the container runtime to exec the launcher: the interval and the number of attempts. */
const POLL_MS = 5;
const POLL_ATTEMPTS = 2_000;
const SIGRTMIN = 34;
/** Defaults for an image that does not set these. */
const DEFAULT_VARIABLES = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/tmp',
} as const;

export interface ContainerManagerOptions {
  readonly engine: ContainerEngine;
  readonly images: ReleaseImages;
  readonly fleet: string;
  readonly runtime: string;
  readonly timers: Timers;
  readonly findData: FindData;
  readonly warn?: (text: string, target: string) => void;
}

type Start = ManagedStart<ContainerContract>;

/** Runs each process of an image in a container of its own. */
export function createContainerManager(
  options: ContainerManagerOptions,
): ProcessManager<ContainerContract> & Pick<ReturnType<typeof keptContainers>, 'writes' | 'data' | 'forget'> {
  const { engine, images, fleet, runtime, timers } = options;
  const node = ownNode();
  const unitOf = (name: string): string => `idunn-${fleet}-${name}`;
  const labelsOf = (name: string) => ({ 'idunn.fleet': fleet, 'idunn.activation': name });
  /** Label by runtime directory: two fleets may have the same id, but never the same directory. */
  const fleetLabels = { 'idunn.runtime': runtime };
  const daemon = randomUUID();
  const kept = keptContainers(engine, fleetLabels, daemon, options.findData, options.warn);
  const users = imageUsers(engine, { ...fleetLabels, 'idunn.daemon': daemon });

  /**
   * Removes containers that a dead daemon requested and never started. The container engine may create such a container
   * after the next daemon has already looked for it (I6).
   */
  async function removeUnstarted(): Promise<void> {
    const listed = await engine.list(fleetLabels);
    for (const { Id, State, Labels } of listed.ok ? listed.value : []) {
      if (State === 'created' && Labels['idunn.daemon'] !== daemon) await engine.remove(Id);
    }
  }

  /** Finds the container by name, or by its immutable labels if someone renamed it. */
  async function locate(name: string): Promise<Outcome<Container | null>> {
    const byName = await engine.inspect(unitOf(name));
    if (!byName.ok || byName.value !== null) return byName;
    const listed = await engine.list(labelsOf(name));
    if (!listed.ok) return listed;
    const container = listed.value[0] === undefined ? ok(null) : await engine.inspect(listed.value[0].Id);
    return container.ok && container.value !== null && kept.isKept(container.value) ? ok(null) : container;
  }

  async function find(name: string): Promise<Evidence<ManagedState>> {
    const container = await locate(name);
    if (!container.ok) return unknown(container.refusal.reason);
    if (container.value === null) return absent;
    const { Id: run, State } = container.value;
    if (State.Status === 'running' || State.Status === 'paused') {
      return seen({ kind: 'running', pid: State.Pid, run, unit: unitOf(name), changed: changeOf(container.value) });
    }
    const hasEnded = ['exited', 'stopped', 'dead', 'removing'].includes(State.Status);
    return seen(hasEnded ? { kind: 'ended', exit: exitOf(State.ExitCode) } : { kind: 'starting' });
  }

  async function seedStores({ contract, request, isolation, runs }: Start, image: string): Promise<Outcome<unknown>> {
    if (request.state === null) return ok(null);
    const where = { root: request.state.root, copy: isolation?.copy };
    const owner = inspectRoot(where.copy ?? where.root);
    if (!owner.ok) return owner;
    for (const { path, mount } of contract.stores) {
      const fill = (draft: string) => kept.copy(request.target, image, mount, draft, runs?.range !== undefined);
      const why = await seedStore(where, path, runs?.range ? runs : owner.value, fill).catch(messageOf);
      if (why)
        return refused(refusal('store-unusable', `The files at ${mount} cannot be copied into their store: ${why}`));
    }
    return ok(null);
  }

  /** Whether the image runs with its own users: in a range of ids, or under a rootless engine. */
  async function hasRoot(launch: LaunchContract): Promise<boolean> {
    if (containerOf(launch)?.root === undefined) return false;
    const security = await engine.knownSecurity();
    return rangeOf(launch) !== undefined || (security.ok && security.value.isRootless);
  }

  const identity: ImagePrograms['identity'] = async (target, launch, release, warn) => {
    const image = await images.ensure(release, launch);
    return image.ok ? users.identityOf(target, image.value, launch, warn) : image;
  };

  async function createAndStart(start: Start): Promise<Outcome<string>> {
    const { name, request, runs } = start;
    const [image] = await Promise.all([images.ensure(request.release, request.launch), removeUnstarted()]);
    if (!image.ok) return image;
    const hostUser = runs ?? { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
    const user = runs?.range ? ok(image.value.Config.User || '0:0') : await engine.userOf(hostUser);
    if (!user.ok) return user;

    const seeded = await seedStores(start, image.value.Id);
    if (!seeded.ok) return seeded;

    const passing = (start.isolation ?? start.attached) === undefined ? {} : { [PASSING]: 'true' };
    const labels = {
      ...labelsOf(name),
      ...fleetLabels,
      'idunn.daemon': daemon,
      'idunn.target': request.target,
      ...passing,
    };
    const { output } = managedFiles(runtime, name);
    const security = await engine.knownSecurity();
    if (!security.ok) return security;
    const isRooted = await hasRoot(request.launch);
    const unable = whyNoCapabilities(start, security.value, isRooted);
    if (unable !== null) return refused(unable);
    const spec = await specOf(start, image.value, {
      labels,
      user: user.value,
      hasRoot: isRooted,
      remap: security.value.remap,
      node,
      output,
    });

    const created = spec.ok ? await engine.create(unitOf(name), spec.value) : spec;
    const started = created.ok ? await engine.start(created.value) : created;
    return started.ok ? created : started;
  }

  /** Waits for the launcher, because the container engine may reply before its runtime has run `exec`. */
  async function whenEntered({ name, words }: Start, pid: number): Promise<void> {
    const { opened } = managedFiles(runtime, name);
    for (let left = POLL_ATTEMPTS; left > 0 && !existsSync(opened); left -= 1) {
      const argv = await readArgv(pid).catch(() => null);
      if (argv === null || argv[0] === words.argv[0]) return;
      await pause(timers, POLL_MS);
    }
  }

  async function program(request: StartRequest): ReturnType<ImagePrograms['program']> {
    const { launch, command } = request;
    const image = await images.ensure(request.release, launch);
    if (!image.ok) return image;
    const { Entrypoint, Cmd, WorkingDir, StopSignal } = image.value.Config;
    const entrypoint = launch.program.kind === 'image' ? launch.program.entrypoint : undefined;
    // The image's `CMD` applies only if the launch gives neither arguments nor an entry point.
    const args = command.argv.length > 1 || entrypoint !== undefined ? command.argv.slice(1) : (Cmd ?? []);
    const user = (await hasRoot(launch)) ? await users.userOf(image.value) : null;
    if (user?.ok === false) return user;
    const { secrets } = activationFiles(runtime, request.activation.activation);
    const withInnerSecretPaths = (word: string): string =>
      user ? word.replaceAll(`${secrets}/`, `${SECRETS_INSIDE}/`) : word;
    const [first = '', ...rest] = [...(entrypoint ?? Entrypoint ?? []), ...args.map(withInnerSecretPaths)];

    const port = launch.manager?.driver === 'container' ? launch.manager.port : undefined;
    const portVariable = port === undefined ? {} : { PORT: String(port) };
    const launchVariables = Object.fromEntries(
      Object.entries(command.environment).map(([name, text]) => [name, withInnerSecretPaths(text)]),
    );
    const home = user?.value.home ? { HOME: user.value.home } : {};
    const environment = {
      ...DEFAULT_VARIABLES,
      ...home,
      ...variablesOf(image.value),
      ...portVariable,
      ...launchVariables,
    };
    const words = { argv: [first, ...rest] as const, environment, entry: null, cwd: WorkingDir || '/' };
    const stop = containerOf(launch)?.root === undefined ? {} : { stopSignal: signalNumber(StopSignal ?? '') };
    return ok({ words, marks: { image: image.value.digest, ...stop } });
  }

  return {
    async start(start) {
      const started = await createAndStart(start);
      if (!started.ok) return started;
      const state = await find(start.name);
      if (state.kind === 'seen' && state.value.kind === 'running') {
        const { pid, run, unit, changed } = state.value;
        if (changed !== null) return notStartable(unit, changed);
        await whenEntered(start, pid);
        return ok({ pid, run, unit });
      }
      return notStartable(unitOf(start.name), state.kind === 'unknown' ? state.because : 'it ended at once');
    },
    async run(start, signal) {
      const started = await createAndStart(start);
      const ended = started.ok ? await engine.wait(started.value, signal) : started;
      return ended.ok ? ok(exitOf(ended.value)) : ended;
    },
    writes: (target) => kept.writes(target),
    data: (...request) => kept.data(...request),
    forget: (target) => kept.forget(target),
    writesToFifo: true,
    isolates: true,
    find,
    async remove(name) {
      const container = await locate(name);
      const removed = container.ok && container.value !== null ? await kept.remove(container.value) : container;
      return removed.ok ? ok('removed') : removed;
    },
    // No events are needed: the supervisor watches the container's control group, which empties when its first process
    // exits.
    subscribe() {},
    close() {},
    images: { inside: { node: node.words, log: LOG_INSIDE, streams: STREAMS_INSIDE }, program, identity },
  };
}

/** Reads `STOPSIGNAL`, such as `SIGQUIT`, `WINCH`, `3` or systemd's `SIGRTMIN+3`. */
export function signalNumber(written: string): number {
  const name = written.toUpperCase().replace(/^SIG/, '');
  const [, realTime] = /^RTMIN\+?(\d*)$/.exec(name) ?? [];
  const named = (constants.signals as Readonly<Record<string, number>>)[`SIG${name}`];
  return named ?? (realTime === undefined ? Number(name) || constants.signals.SIGTERM : SIGRTMIN + Number(realTime));
}

/** Docker and Podman report a signal as 128 plus its number, as a shell does. */
export function exitOf(code: number): Exit {
  const signal = Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0];
  return signal === undefined ? { code, signal: null } : { code: null, signal };
}
