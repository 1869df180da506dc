import type { Requester } from '@idunn/authority';
import type { ChangePreviewRequest, PreviewList } from '@idunn/client';
import type { Outcome } from '@idunn/kernel';

export interface Previews {
  list(service: string, after: string | undefined, signal: AbortSignal): Promise<Outcome<PreviewList>>;
  change(service: string, request: ChangePreviewRequest, by: Requester): Promise<Outcome<string>>;
  /** Checks the service's Git origin for changed branches now, and from then on regularly. */
  look(service: string): void;
  has(service: string): boolean;
  stop(): void;
}
