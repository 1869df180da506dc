import type { Directories, LaunchContract } from '@idunn/config';
import type { Clock, Digest, Ids, Timers } from '@idunn/kernel';
import type { InBackground, SecretSources } from '@idunn/system';
import type { ContainerEngine } from '../runtime/containers/engine.ts';
import type { Compose } from './program.ts';

/** What every part of the Compose driver needs of its machine. */
export interface ComposeContext {
  /** The fleet's part of the names of containers, networks, volumes and images. It is unique on this Docker Engine. */
  readonly fleet: string;
  readonly directories: Directories;
  readonly engine: ContainerEngine;
  readonly compose: Compose;
  readonly secrets: SecretSources;
  /** The absolute path of an artifact of an installed release. */
  readonly artifactPath: (release: Digest, artifact: string) => string;
  readonly bubblewrap: () => string | null;
  /** The paths that no sandbox may show (I11). */
  readonly hidden: () => readonly string[];
  readonly inBackground: InBackground;
  /** The argv of the program that visits a website inside the network of a copy. */
  readonly visitor: readonly [string, ...string[]];
  readonly warn: (text: string, target?: string) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

/** A sealed release of a project, with the launch contract of its plan. */
export interface ProjectRelease {
  readonly target: string;
  readonly release: Digest;
  readonly launch: LaunchContract;
}
