import type { HistoryDraft, Json } from '@idunn/kernel';

/** Who asks, and why. Recorded with everything that the request changes. */
export interface Requester {
  /** For a person, this includes how they were identified: `login:ada`, `user:ada` or `operator`. */
  readonly actor: string;
  readonly tenant: string;
  /** Free text from the requester. It is informational and affects no decision. */
  readonly reason?: string;
}

/** Extracts the requester's fields from a command or a record. */
export const requesterIn = ({ actor, tenant, reason }: Requester): Requester =>
  reason === undefined ? { actor, tenant } : { actor, tenant, reason };

/** The history entry of a requested action. The reason goes in its body, as a freeze's reason does. */
export const askedEntry = (
  { actor, tenant, reason }: Requester,
  entry: Pick<HistoryDraft, 'kind' | 'subject' | 'atMs'> & { readonly body: { readonly [name: string]: Json } },
): HistoryDraft => ({ ...entry, actor, tenant, body: reason === undefined ? entry.body : { ...entry.body, reason } });

/** The actors of the deployments that the daemon begins by itself: for a new commit, and for a new image. */
export const POLL_ACTOR = 'poll';
export const TAGS_ACTOR = 'follow-tags';

/** Nobody is there to answer a question. */
export const isUnattended = ({ actor }: Pick<Requester, 'actor'>): boolean => [POLL_ACTOR, TAGS_ACTOR].includes(actor);
