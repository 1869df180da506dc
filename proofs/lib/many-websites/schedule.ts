import type { Folder } from './files.ts';

/** The daemon is killed once the deployment has started a container of a copy, or this many live ones. */
export type KillPoint = 'rehearsal' | { readonly liveStarts: number };

export interface Deployment {
  readonly changes: readonly Folder[];
  readonly killAt?: KillPoint;
}

const [PAGES, API, BOTH] = [{ changes: ['pages'] }, { changes: ['api'] }, { changes: ['pages', 'api'] }] as const;

/** A change of both folders starts six live containers, so the fifth is a further replica of the API. */
const [FIRST_START, FURTHER_REPLICA] = [{ liveStarts: 1 }, { liveStarts: 5 }];

const FULL: readonly Deployment[] = [
  [BOTH, PAGES, API, { ...BOTH, killAt: 'rehearsal' }, PAGES],
  [API, { ...BOTH, killAt: FIRST_START }, PAGES, API, BOTH],
  [{ ...BOTH, killAt: FURTHER_REPLICA }, PAGES, API, { ...PAGES, killAt: FIRST_START }, BOTH],
  [PAGES, { ...API, killAt: FIRST_START }, BOTH, PAGES, BOTH],
].flat() as readonly Deployment[];

const QUICK: readonly Deployment[] = [PAGES, { ...BOTH, killAt: FURTHER_REPLICA }];

export const scheduleOf = (quick: boolean): readonly Deployment[] => (quick ? QUICK : FULL);
