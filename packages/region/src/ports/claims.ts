import type { HomePort } from '@idunn/authority';
import type { Claim, Loss, Source } from '../model/claim.ts';

/** A problem that the operator should see. It stays open as long as its cause is listed. */
export interface Trouble {
  /** The service or the member that has the problem. */
  readonly subject: string;
  readonly code: string;
  readonly detail: string;
}

export type MoveEvent = { readonly service: string; readonly stamp: number } & (
  | { readonly event: 'next-named'; readonly machine: string }
  | { readonly event: 'released'; readonly next: string | null }
  | { readonly event: 'taken'; readonly from: string; readonly how: Source['how'] }
  | { readonly event: 'settled' }
  | { readonly event: 'loss'; readonly loss: Loss }
  /** This machine found that it is no longer the home, although it released nothing. */
  | { readonly event: 'fenced' }
);

/**
 * The claims' engine: it holds, releases and takes this machine's services, and maintains its copies and its routes to
 * other homes.
 */
export interface Claims {
  readonly home: Required<Omit<HomePort, 'others'>>;
  /** Reads this machine's own records. After that, `home` works even without the bucket. */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Every claim as it was last read. */
  all(): readonly Claim[];
  /** Reads all claims now. False when the bucket did not answer. */
  refresh(): Promise<boolean>;
  askForSite(service: string): void;
  /** Services that are leaving, arriving or being prepared for on this machine. */
  moving(): readonly string[];
  /** Resolves when this machine takes part in no move that keeps requests waiting, or after `withinMs`. */
  afterCuts(withinMs: number): Promise<void>;
  troubles(): readonly Trouble[];
  subscribe(listener: (event: MoveEvent) => void): void;
}
