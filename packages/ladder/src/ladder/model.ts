import type { JsonObject } from '@idunn/kernel';

/** The one version of the ladder file that this package reads. */
export const LADDER_VERSION = 'idunn.ladder/v1';

/** What a slot is for. Declared, never inferred from its name. */
export type Role = 'development' | 'test' | 'staging' | 'production';

/** A line of a file. Line and column count from 1. */
export interface LadderLocation {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The source line's text. */
  readonly text: string;
}

/** One environment. Fields are spelled as in the ladder file. */
export interface Slot {
  readonly name: string;
  /** Where the slot runs: a cluster's namespace, or the id of a fleet. */
  readonly namespace: string;
  /** The slot's host names. A name that no slot lists belongs to none. */
  readonly hosts: readonly string[];
  readonly role: Role;
  /**
   * Whether the guard protects the slot. It is declared separately from the role: any role may be guarded, and
   * production must be.
   */
  readonly guarded: boolean;
  /** The slots that code may move to next. */
  readonly promotes_to: readonly string[];
  /** The consumer's own data. The ladder passes it through without reading it. */
  readonly meta?: JsonObject;
  /** Names and namespaces from a baseline that a configuration changed. They still identify this slot. */
  readonly aliases?: readonly string[];
  /** The slot's position in the ladder file. Absent for a slot declared in code. */
  readonly declaredAt?: LadderLocation;
}

/** Environments in the order in which they were declared, and the way that code moves between them. */
export interface Ladder {
  readonly apiVersion: typeof LADDER_VERSION;
  readonly meta: JsonObject;
  readonly slots: readonly Slot[];
}
