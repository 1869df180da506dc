import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StepLimits } from '@idunn/config';
import { type Outcome, ok, type Timers } from '@idunn/kernel';
import type { StageId } from '@idunn/release';
import {
  bornInside,
  dropLimits,
  findGroupRoom,
  type Hierarchy,
  holdLimits,
  killGroup,
  makeGroup,
  parseHierarchies,
  removeGroup,
  whenEmpty,
} from '@idunn/system';
import { END_LIMIT_MS } from './init-process.ts';

/** Where this machine allows the control groups of steps to be created. Probed once. */
export interface GroupDeps {
  readonly fleet: string;
  readonly hierarchies: readonly Hierarchy[];
  readonly room: { readonly hierarchy: Hierarchy; readonly path: string } | null;
}

/** The parent control group of all steps. Activations have a separate one, because they outlive the daemon. */
const roomName = (fleet: string): string => `${fleet}-steps`;

export function findGroupDeps(fleet: string, delegated?: string | null): GroupDeps {
  const hierarchies = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'));
  return { fleet, hierarchies, room: findGroupRoom(hierarchies, roomName(fleet), delegated) };
}

/** The control groups of the one step that may run in a stage. */
export class StepGroup {
  readonly #deps: GroupDeps;
  readonly #stage: StageId;
  #groups: readonly { readonly hierarchy: Hierarchy; readonly path: string }[] = [];

  constructor(deps: GroupDeps, stage: StageId) {
    this.#deps = deps;
    this.#stage = stage;
  }

  /** Creates the groups with their limits. If a limit cannot be enforced, the refusal names it. */
  make(limits: StepLimits): Outcome<'made'> {
    const { room, hierarchies } = this.#deps;
    const unified = room === null ? null : { hierarchy: room.hierarchy, path: join(room.path, this.#stage) };
    if (unified !== null) makeGroup(unified.hierarchy, unified.path);
    const held = holdLimits(limits, { hierarchies, group: unified, name: this.#legacyName, prlimit: null });
    if (!held.ok) {
      this.remove();
      return held;
    }
    this.#groups = [...(unified === null ? [] : [unified]), ...held.value.groups];
    return ok('made');
  }

  /** Every process that `act` spawns starts inside the groups. */
  inside<T>(act: () => T): T {
    return bornInside(this.#groups, act);
  }

  kill(): void {
    const directory = this.#directory;
    if (directory !== null) killGroup(directory);
  }

  /** Whether the group became empty in time. `null` if there is no group to check. */
  async empty(timers: Timers): Promise<boolean | null> {
    const directory = this.#directory;
    return directory === null ? null : (await whenEmpty(directory, END_LIMIT_MS, timers)).kind === 'absent';
  }

  /** How often the kernel ended a process because the memory was used up. */
  memoryKills(): number {
    const memory = this.#groups.find(({ hierarchy }) => hierarchy.name === 'memory');
    const unified = this.#directory;
    const file =
      memory === undefined
        ? unified === null
          ? null
          : join(unified, 'memory.events')
        : join(memory.hierarchy.mount, memory.path, 'memory.oom_control');
    return file === null ? 0 : countOf(file, 'oom_kill');
  }

  remove(): void {
    const directory = this.#directory;
    if (directory !== null) removeGroup(directory);
    dropLimits({ hierarchies: this.#deps.hierarchies, name: this.#legacyName });
  }

  get #directory(): string | null {
    const { room } = this.#deps;
    return room === null ? null : join(room.hierarchy.mount, room.path, this.#stage);
  }

  get #legacyName(): string {
    return join(`idunn-${roomName(this.#deps.fleet)}`, this.#stage);
  }
}

function countOf(file: string, name: string): number {
  try {
    return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(readFileSync(file, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
