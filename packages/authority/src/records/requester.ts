import type { HistoryDraft, Json } from '@idunn/kernel';

/** Who asks, and why. Recorded with everything that the request changes. */
export interface Requester {
  /** With how it is known, where a person asked: `login:ada`, `user:ada`, or `operator`. */
  readonly actor: string;
  readonly tenant: string;
  /** In the requester's own words. It tells and decides nothing. */
  readonly reason?: string;
}

/** Only who asked and why, out of a command or a record that holds more. */
export const requesterIn = ({ actor, tenant, reason }: Requester): Requester =>
  reason === undefined ? { actor, tenant } : { actor, tenant, reason };

/** The history entry of something that was asked for. The reason stands in its body, as that of a freeze does. */
export const askedEntry = (
  { actor, tenant, reason }: Requester,
  entry: Pick<HistoryDraft, 'kind' | 'subject' | 'atMs'> & { readonly body: { readonly [name: string]: Json } },
): HistoryDraft => ({ ...entry, actor, tenant, body: reason === undefined ? entry.body : { ...entry.body, reason } });
