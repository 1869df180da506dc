import type { Digest } from '@idunn/kernel';
import type { CommonOptions } from '../context.ts';
import type { FollowOptions } from '../follow/follow.ts';
import type { UpLinkOptions } from '../links/options.ts';
import type { ProjectOptions } from '../project/options.ts';
import type { ArtifactWord } from './artifact-option.ts';

export interface UpOptions extends CommonOptions, FollowOptions, UpLinkOptions, ProjectOptions {
  readonly operationId?: string;
  /** The settings from before this command. No option sets it. */
  readonly checkpoint?: string;
  readonly app?: string;
  /** `false` with `--no-cache`. */
  readonly cache?: boolean;
  readonly updateTools?: true;
  readonly newState?: true;
  readonly withoutUndo?: true;
  readonly upgradeDatabase?: true;
  readonly deployAnyway?: true;
  readonly look?: true;
  readonly goLive?: true;
  readonly discard?: true;
  readonly split?: number;
  readonly allowBreaking?: Digest;
  readonly artifact?: readonly ArtifactWord[];
}
