import { MARKS } from './messages/released-wording.ts';

/** Begins the comment line directly above a key or table header that rests on a suspicion. */
export const GUESS_MARK = MARKS.guess;

/** The `HOME` that `init` gives a program. Only a trial has this directory, and so sees what is written there. */
export const DEFAULT_HOME = '/idunn-home';
