// What the daemon tells the copier process, and what that process answers.

import { dirname } from 'node:path';
import { type CopyContext, type Failed, runProgram } from '@idunn/kernel/helper';
import { makeDirectory } from '@idunn/system/files';
import type { PassCost } from './budget.ts';
import type { FoundFolders, LinkingOrders } from './folders/survey.ts';
import type { Freezable } from './freezer.ts';

const COPIER = new URL(import.meta.url.endsWith('.ts') ? './data-copier.ts' : './data-copier.js', import.meta.url);

/** A directory, its copy, and the copy's index. Without an index, every file is compared. */
export interface MirrorPaths {
  readonly from: string;
  readonly to: string;
  readonly index: string | null;
  /** The copy is a snapshot, whose files may get further names. */
  readonly mayBeLinked?: boolean | undefined;
  /** A file in which to note the ranges that are written. */
  readonly writtenIn?: string | undefined;
  /**
   * The outside places that the copy gets, or `kept` to leave those that it has as they are. Without this, `from` is a
   * copy itself, and its places are files like any other.
   */
  readonly outside?: readonly CopiedPlace[] | 'kept' | undefined;
}

export interface CopierSetting extends MirrorPaths {
  readonly socket: string;
  readonly containers: readonly Freezable[];
  /** The daemon's pid. The copier exits when the daemon is no longer its parent. */
  readonly daemon: number;
  /** The copy must survive a power cut. */
  readonly isDurable?: boolean;
  /** How much of the disk the copy leaves free, if not the usual amount. */
  readonly spareBytes?: number;
  readonly linking?: LinkingOrders | undefined;
  /** `from` is a snapshot, and its linked files are neither copied nor deleted in `to`. */
  readonly leavesLinked?: boolean;
}

export type CopierStep =
  /** Copies in repeated passes while the containers run, until little is left. `isNear` follows such a step. */
  | { readonly kind: 'approach'; readonly isNear?: boolean }
  /** Runs one more live pass, unless the copy `isNear`. Then runs a pass in a freeze, unless nothing has changed. */
  | { readonly kind: 'finish'; readonly limitMs: number; readonly checksCopy: boolean; readonly isNear: boolean }
  | { readonly kind: 'base-backup'; readonly path: string }
  /** Makes `to` from hard links. `from` is a snapshot that nothing changes meanwhile. */
  | { readonly kind: 'link' }
  /** Finds the linked files that were changed in place through the overlay at `to`. */
  | { readonly kind: 'find-edited' }
  /** Checks whether the copy is current, and changes nothing. */
  | { readonly kind: 'compare' };

export interface CopiedPass extends PassCost {
  readonly kind: 'copied';
  /** Whether the copy is consistent: it shows all the data as it was at one instant. */
  readonly isWhole: boolean;
  readonly frozenMs: number;
  /** The processor time of the whole step. */
  readonly cpuMs?: number;
  readonly entries: number;
  readonly bytes: number;
  readonly linkedBytes: number;
  readonly folders?: FoundFolders | undefined;
  /** How long another pass may take. */
  readonly nextMs: number;
  readonly flaws: readonly string[];
}

export interface NoSpace {
  readonly kind: 'no-space';
  /** `null` if the disk filled up during the copy. */
  readonly neededBytes: number | null;
  readonly freeBytes: number;
}

export type CopierOrders = CopierSetting & CopierStep & { readonly skipped?: readonly string[] };
export type CopierAnswer =
  | CopiedPass
  | NoSpace
  | Failed
  | { readonly kind: 'edited'; readonly paths: readonly string[] }
  | { readonly kind: 'done' | 'same' | 'different' };

/** Copies in a process of its own, so that the daemon's event loop never waits for a disk. */
export async function runDataCopier(orders: CopierOrders, context: CopyContext): Promise<CopierAnswer> {
  for (const path of [orders.to, orders.index ?? orders.to]) await makeDirectory(dirname(path));
  return runProgram<CopierAnswer>(COPIER, orders, context);
}

/** An outside place of a project, as the copier gets it. */
export type CopiedPlace = Readonly<{ name: string; source: string }>;
