import type { Digest, Outcome } from '@idunn/kernel';
import type { ContractDocument } from '../contracts/documents.ts';

export interface ContractVerdict {
  readonly verdict: 'compatible' | 'breaking' | 'unknown';
  /** Why the verdict is unknown. Empty otherwise. */
  readonly because: string;
  /** The last lines that the checker wrote. */
  readonly words: readonly string[];
}

/** One verdict for each changed document, by id. `pair` identifies exactly those documents. */
export interface ContractComparison {
  readonly pair: Digest;
  readonly verdicts: readonly (ContractVerdict & { readonly id: string })[];
}

/** Runs the fleet's checker over two documents of one kind. It changes nothing, so it can be repeated. */
export interface ContractPort {
  check(
    pair: { readonly target: string; readonly old: ContractDocument; readonly next: ContractDocument },
    signal: AbortSignal,
  ): Promise<Outcome<ContractVerdict>>;
}
