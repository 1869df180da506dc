import type { Digest, JsonObject, Outcome } from '@idunn/kernel';

/** Who did something, and from where. */
export interface Actor {
  readonly actor: string;
  readonly tenant: string;
  /** The program, machine or address that the command came from. */
  readonly from: string;
}

/** An event before it is chained into the log. */
export interface AuditDraft extends Actor {
  /** Milliseconds since the Unix epoch, for display. The order comes from the sequence. */
  readonly atMs: number;
  readonly kind: 'clearance' | 'operation' | 'recovered';
  /** The action, such as `promote dev to qa` or `scale orchard-qa-a`. */
  readonly what: string;
  /** The slot's name, or else the reference as given, without credentials. */
  readonly target: string;
  readonly outcome: 'granted' | 'refused' | 'begun' | 'done' | 'failed';
  /** Code and reason of a refusal, skipped environments, notes. */
  readonly detail: JsonObject;
}

/** One line of the log, chained to the line before it. */
export interface AuditLine extends AuditDraft {
  readonly schema: 'idunn.audit/v1';
  readonly sequence: number;
  readonly previous: Digest;
  /** The digest of the RFC 8785 form of everything else in the line. */
  readonly digest: Digest;
}

/** An append-only log. */
export interface AuditTrail {
  /** Resolves when the line is durable. After a refusal, the action that the line describes must not be performed. */
  append(draft: AuditDraft): Promise<Outcome<AuditLine>>;
}
