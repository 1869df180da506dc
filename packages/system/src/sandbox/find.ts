import { findProgram } from '@idunn/kernel';

/** Finds `bwrap`. It is looked up on each use, so that a later installation is noticed. */
export const findBubblewrap = (path?: string): string | null => findProgram('bwrap', path);

/** A path or a function that finds it; `null` if it is not installed. */
export type Bubblewrap = string | null | (() => string | null);

export const pathOf = (bubblewrap: Bubblewrap): string | null =>
  typeof bubblewrap === 'function' ? bubblewrap() : bubblewrap;
