import type { MigrationEffect } from '@idunn/client/database-words';

/** The stored secret that signs a service's webhook. No binding, recipe or command can write this name. */
export const WEBHOOK_SECRET = '_webhook';

export interface CommitReport {
  /** Production's name, also in the report of a preview. */
  readonly service: string;
  readonly commit: string;
  readonly state: 'pending' | 'success' | 'failure';
  readonly url: string | null;
  readonly migration?: MigrationEffect | null | undefined;
  /** A status shows only the code, because the reason may quote a program's output. */
  readonly refusal?: { readonly code: string } | null | undefined;
}

export interface Forge {
  /** Calls the listener when a signed webhook says that the service's origin may have changed. */
  onHint(listener: (service: string) => void): void;
  /** Sets the status of a preview's commit in the background, if the service has a token. Never throws. */
  report(report: CommitReport): void;
  /** Ends the status of the commit that waited for a look. A discard has no transaction, and so no event. */
  hearDiscard?(service: string): void;
}
