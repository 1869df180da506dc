import type { Clock, JsonObject, Outcome } from '@idunn/kernel';
import type { Actor, AuditDraft, AuditLine, AuditTrail } from './port.ts';

/** Who is acting, and the log that records it. */
export interface Auditing {
  readonly trail: AuditTrail;
  readonly who: Actor;
  readonly clock: Pick<Clock, 'wallMs'>;
}

type What = Pick<AuditDraft, 'kind' | 'what' | 'target' | 'outcome'> & { readonly detail?: JsonObject };

/** Appends one line with the current time. */
export const record = ({ trail, who, clock }: Auditing, what: What): Promise<Outcome<AuditLine>> =>
  trail.append({ ...who, atMs: clock.wallMs(), detail: {}, ...what });
