import type { Digest, Outcome } from '@idunn/kernel';
import type { SealedRelease } from '../model/sealed-release.ts';
import type { AnyPlan } from '../model/site.ts';
import type { HostFacts, HostQuestions } from '../plan/host-facts.ts';

/** Looks at the machine for planning; it only reads. */
export interface HostPort {
  look(questions: HostQuestions): Promise<HostFacts>;
}

/** What planning asks of a machine with an agent. Each call throws while that machine is silent. */
export interface OtherMachine {
  readonly host: HostPort;
  /** As its agent said last. */
  canGate(): boolean;
  installed(release: Digest): Promise<Outcome<SealedRelease>>;
  /** Whether the agent reads all of the plan, and its owner grants all of it. */
  accepts(plan: AnyPlan): Promise<Outcome<'accepted'>>;
}
